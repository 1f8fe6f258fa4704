// Helpers with which the web UI builds DOM elements: `html('p', { class: 'note' }, text, child)`. Strings always become
// text nodes, so input cannot inject HTML.

/** A child of an element. `undefined` and `false` are skipped, which allows `condition && child`. */
export type Child = Node | string | undefined | false

interface Attributes {
  readonly [name: string]: string | boolean | number | undefined | ((event: never) => void)
}

const svgNamespace = 'http://www.w3.org/2000/svg'

/**
 * Creates an HTML element. A function under an `on…` name becomes a listener. `true` sets an attribute without a value,
 * and `undefined` or `false` omits it.
 */
export function html<K extends keyof HTMLElementTagNameMap>(
  name: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  return populateElement(document.createElement(name), attributes, children)
}

/** Creates an SVG element, like `html`. */
export function svg<K extends keyof SVGElementTagNameMap>(
  name: K,
  attributes: Attributes = {},
  ...children: readonly Child[]
): SVGElementTagNameMap[K] {
  return populateElement(document.createElementNS(svgNamespace, name), attributes, children)
}

/** Sets CSS properties through the CSSOM, because the page's Content Security Policy forbids `style` attributes. */
export function setStyles<T extends HTMLElement | SVGElement>(element: T, style: Readonly<Record<string, string>>): T {
  for (const [name, value] of Object.entries(style)) element.style.setProperty(name, value)
  return element
}

/** Returns the element with this ID, or throws if there is none. */
export function byId(id: string): HTMLElement {
  const element = document.getElementById(id)
  if (element === null) throw new Error(`the page has no #${id}`)
  return element
}

function populateElement<T extends Element>(element: T, attributes: Attributes, children: readonly Child[]): T {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === false) continue
    if (typeof value === 'function') element.addEventListener(name.slice(2), value as EventListener)
    else element.setAttribute(name, value === true ? '' : String(value))
  }
  for (const child of children) if (child !== undefined && child !== false) element.append(child)
  return element
}
