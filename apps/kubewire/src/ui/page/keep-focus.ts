// Keeps the keyboard's place when the page replaces the element that has the focus, or that opened a dialog.

/** The attributes by which a redrawn element is recognized. */
const identifyingAttributes = ['data-id', 'aria-label', 'href']

/**
 * Follows the focus in `root`. Returns a function to call after each redraw, with the element that gets the focus if
 * the lost one has no successor.
 */
export function keepFocus(root: HTMLElement): (fallback: HTMLElement | undefined) => void {
  let last: Element | undefined
  root.addEventListener('focusin', ({ target }) => {
    last = target instanceof Element ? target : undefined
  })
  // A click elsewhere gives the place up.
  root.addEventListener('pointerdown', () => {
    last = undefined
  })
  return (fallback) => {
    const lost = last
    if (lost === undefined || lost.isConnected || document.querySelector('dialog[open]') !== null) return
    const name = identifyingAttributes.find((one) => lost.hasAttribute(one))
    if (name === undefined || document.activeElement?.closest('header, .skip')) return
    const selector = `${lost.localName}[${name}="${CSS.escape(lost.getAttribute(name) ?? '')}"]`
    const successor = [...root.querySelectorAll(selector)].find(
      (one) => one instanceof HTMLElement && one.offsetParent !== null,
    )
    const next = successor instanceof HTMLElement ? successor : fallback
    next?.focus({ preventScroll: true })
  }
}
