// Reads a directory's `.argocd-source*` files, in which Argo CD Image Updater commits new image tags. Only overrides of
// images are supported. start-release.ts applies them when it renders a chart.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { InputError } from '@kubewire/analysis'
import { parseYamlOrKeepText } from '@kubewire/analysis/internal'
import * as v from 'valibot'
import { readFileText } from '../read-file.ts'
import { escapeCommas } from './release.ts'

/** A Helm parameter that sets an image or a part of one, such as `image.tag` or `api.image.repository`. */
const imageParameterSchema = v.strictObject({
  name: v.pipe(v.string(), v.regex(/^(?:[\w.-]+\.)?\w*image(?:\.?(?:tag|name|repository|registry|digest))?$/i)),
  value: v.pipe(v.union([v.string(), v.number()]), v.transform(String), v.regex(/^[\w.:/@+-]*$/)),
  // Both spellings are accepted and ignored: start-release.ts passes every image parameter with `--set-string`.
  forceString: v.optional(v.boolean()),
  forcestring: v.optional(v.boolean()),
})
/** An override file that sets nothing but images. */
const imagesOnlySchema = v.strictObject({
  kustomize: v.optional(v.strictObject({ images: v.array(v.string()) })),
  helm: v.optional(v.strictObject({ parameters: v.array(imageParameterSchema) })),
})

/** Returns the paths of the override files in a directory, sorted. */
export function listArgoOverrideFiles(directory: string): readonly string[] {
  return readdirSync(directory)
    .filter((name) => name.startsWith('.argocd-source'))
    .sort()
    .map((name) => join(directory, name))
}

/**
 * Returns the Helm parameters that the override files set, as `KEY=VALUE`. Image overrides of a kustomization are
 * ignored, because they do not affect networking.
 *
 * @throws InputError when a file sets anything other than images
 */
export function readArgoImageOverrides(directory: string): readonly string[] {
  return listArgoOverrideFiles(directory).flatMap((file) => {
    const { success, output } = v.safeParse(imagesOnlySchema, parseYamlOrKeepText(readFileText(file)))
    if (!success) throw new InputError('a file .argocd-source overrides its parameters')
    return (output.helm?.parameters ?? []).map(({ name, value }) => `${name}=${escapeCommas(value)}`)
  })
}
