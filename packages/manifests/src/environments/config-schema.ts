// The schema of kubewire.yaml, which declares a repository's environments and its lint and diff settings. No key runs a
// command or allows a download, because an untrusted pull request can edit the file.
//
// An environment is a named set of charts, kustomizations and manifests that are deployed together. `mapping` takes the
// required keys and then the optional ones. A message such as 'a Kubernetes name' is printed after "expected".
import {
  controllerFlagNames,
  lintRules,
  optionsOfControllerFlags,
  privateEntryForms,
  privateEntryPattern,
  reviewedEntryForms,
  reviewedEntryPattern,
} from '@kubewire/analysis/internal'
import { parseCidr } from '@kubewire/kube-model'
import * as v from 'valibot'
import { mapping, mappingOf, scalar, sequenceOf } from '../schema.ts'

/**
 * The sections of the `kubewire diff` report, named as in its JSON output. `exposed` lists what is newly reachable from
 * outside, `cut` the connections that no longer work, and `opened` those that NetworkPolicy now allows.
 * `lostProtections` lists where a client now gets in more easily, and `notCompared` the input whose effect is unknown.
 */
export const diffSections = ['exposed', 'lostProtections', 'cut', 'opened', 'changes', 'notCompared'] as const

/** The severities of `kubewire lint` findings, the highest first. */
export const severities = ['error', 'warning', 'note'] as const

const path = v.pipe(v.string(), v.regex(/^[^/\\:,][^:,]*$/, 'a relative path in the repository'))
const kubernetesName = v.pipe(v.string(), v.regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/, 'a Kubernetes name'))
const network = v.pipe(
  v.string(),
  v.check((text) => parseCidr(text) !== undefined, 'a network such as 10.42.0.0/16'),
)

const source = v.pipe(
  mapping(
    {},
    {
      chart: path,
      kustomization: path,
      directory: path,
      file: path,
      namespace: kubernetesName,
      values: sequenceOf(path),
      set: mappingOf(scalar),
      release: kubernetesName,
    },
  ),
  v.check(
    ({ chart, kustomization, directory, file }) => [chart, kustomization, directory, file].filter(Boolean).length === 1,
    'one of chart, kustomization, directory and file',
  ),
  v.check(
    ({ chart, values, set, release }) =>
      chart !== undefined || [values, set, release].every((value) => value === undefined),
    'a chart for values, set and release',
  ),
)

/** Checks the value of an ingress controller flag. It must be empty, or convert to at least one controller option. */
const isValidFlagValue = (name: string, value: string): boolean =>
  value === '' || Object.keys(optionsOfControllerFlags({ [name]: value })).length > 0

const controllerFlags = v.pipe(
  mappingOf(scalar, v.picklist(controllerFlagNames, 'a flag of the controller, such as ingress-class')),
  v.check(
    (flags) => Object.entries(flags).every(([name, value]) => isValidFlagValue(name, value)),
    'values that these flags take',
  ),
)

/** The schema of the setting `private`. */
export const privateEntries = sequenceOf(v.pipe(v.string(), v.regex(privateEntryPattern, privateEntryForms)))

/** The schema of the setting `reviewed`. */
export const reviewedEntries = sequenceOf(v.pipe(v.string(), v.regex(reviewedEntryPattern, reviewedEntryForms)))

const environment = mapping(
  { sources: v.pipe(sequenceOf(source), v.minLength(1, 'at least one source')) },
  {
    namespace: kubernetesName,
    // The values for `${NAME}` placeholders in the manifests.
    variables: mappingOf(scalar),
    networks: mapping({}, { pods: sequenceOf(network) }),
    // The ingress controller's command-line flags, and the data of its ConfigMap.
    controller: mapping({}, { flags: controllerFlags, config: mappingOf(scalar) }),
    // Whether the sources are the whole cluster, so that an object that they lack does not exist.
    complete: v.boolean(),
    // The classes, Gateways and Services whose address is private.
    private: privateEntries,
    // The keys and objects that are not simulated, but let nobody in.
    reviewed: reviewedEntries,
  },
)

/** The schema of the whole file. */
export const configSchema = mapping(
  {
    environments: v.pipe(
      mappingOf(environment, v.pipe(v.string(), v.regex(/^\w[\w./-]*$/, 'a name without spaces'))),
      v.minEntries(1, 'at least one environment'),
    ),
  },
  {
    // The files to leave out, as `.gitignore` patterns.
    exclude: sequenceOf(v.string()),
    // `failOn` lists the sections that give exit code 1. `harmlessValues` names values, such as `image.tag`, that may
    // change in input that cannot be rendered. `accepted` is a file that lists intended changes.
    diff: mapping(
      {},
      { failOn: sequenceOf(v.picklist(diffSections)), harmlessValues: sequenceOf(v.string()), accepted: path },
    ),
    lint: mapping(
      {},
      {
        failOn: v.picklist(severities),
        // A file of known findings, which `kubewire lint --update-baseline` writes.
        baseline: path,
        skip: sequenceOf(
          v.picklist(
            lintRules.map(({ id }) => id),
            'the name of a rule',
          ),
        ),
      },
    ),
  },
)

/** The validated content of kubewire.yaml. */
export type ProjectSettings = v.InferOutput<typeof configSchema>

/** A chart, kustomization, directory or file of an environment. */
export type EnvironmentSource = v.InferOutput<typeof source>
