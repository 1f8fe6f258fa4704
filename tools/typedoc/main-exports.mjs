// Which exports of a package are the main ones: those that its README lists under "Main exports". As a typedoc plugin,
// it groups the reference by that.

import { readFileSync } from 'node:fs'

/**
 * @param {string} folder - of the package, below `packages/`
 * @returns {Set<string>} the names in code spans of that section
 */
export function mainExports(folder) {
  const readme = readFileSync(new URL(`../../packages/${folder}/README.md`, import.meta.url), 'utf8')
  const section = /^## Main \w+\n(.*?)(?=^## |$(?!\n))/ms.exec(readme)?.[1] ?? ''
  return new Set([...section.matchAll(/`(\w+)[`(]/g)].map(([, name]) => name))
}

/** @param {import('typedoc').Application} app */
export async function load(app) {
  const { Comment, CommentTag, Converter, ReflectionKind } = await import('typedoc')
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    const main = mainExports(project.packageName.replace('@kubewire/', ''))
    for (const one of Object.values(project.reflections)) {
      if (!one.parent?.kindOf([ReflectionKind.Project, ReflectionKind.Module]) || one.kindOf(ReflectionKind.Module))
        continue
      one.comment ??= new Comment()
      one.comment.blockTags.push(
        new CommentTag('@group', [{ kind: 'text', text: main.has(one.name) ? 'Main' : 'Advanced' }]),
      )
    }
  })
}
