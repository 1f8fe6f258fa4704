// The API for extensions: user-supplied modules that the controller loads with its `--extension` flag. They take the
// place of ingress-nginx's custom template. An extension can add annotation families (groups of related annotations)
// and transform the syntax tree of nginx.conf. Its default export is a function that receives an `ExtensionKit`, so
// that the module needs no imports, and returns an `Extension`.

import { expectSynchronous } from '@kubewire/kube-model/internal'
import {
  block,
  type ConfigTree,
  comment,
  directive,
  interpolated,
  list,
  literal,
  raw,
  regex,
  word,
} from '../language/syntax/node.ts'
import {
  cidrList,
  flag,
  integer,
  integerFrom,
  listOf,
  nginxTime,
  objectName,
  oneOf,
  regexText,
  serverName,
  size,
  textMatching,
  url,
} from '../language/values/values.ts'
import { families } from './annotations/registry.ts'
import { checkFamily, checkMembers } from './check-extension.ts'
import type { Family } from './model/annotation.ts'
import { defineAnnotation, defineFamily, featureOf } from './model/annotation.ts'
import type { Model } from './model/model.ts'
import { at, inHttp, inServer, requestHeader } from './model/placed-output.ts'

/** The object that an extension's function returns. */
export interface Extension {
  /** Further annotation families. They use the controller's annotation prefix, and run after the built-in ones. */
  readonly families?: readonly Family<unknown>[]
  /** Transforms nginx.conf before it is printed. `tree` was generated from `model`. It must be a pure function. */
  readonly transform?: (tree: ConfigTree, model: Model) => ConfigTree
}

/** The helpers that are passed to an extension, for defining annotations and building nginx directives. */
export interface ExtensionKit {
  readonly defineAnnotation: typeof defineAnnotation
  readonly defineFamily: typeof defineFamily
  /** Returns the value that a family has resolved from the annotations of a location or Ingress. */
  readonly featureOf: typeof featureOf
  /** Places directives in a section of the location. `inServer` and `inHttp` place them in the enclosing blocks. */
  readonly at: typeof at
  readonly inServer: typeof inServer
  readonly inHttp: typeof inHttp
  /** Sets a header of the request to the backend. */
  readonly requestHeader: typeof requestHeader
  readonly block: typeof block
  readonly comment: typeof comment
  readonly directive: typeof directive
  /** Creates an argument in which nginx variables expand. */
  readonly interpolated: typeof interpolated
  /** Joins several parts into one argument. */
  readonly list: typeof list
  /** Creates an argument that nginx reads as exactly the given text. Use it for user input. */
  readonly literal: typeof literal
  /** Creates configuration text that is printed without escaping. */
  readonly raw: typeof raw
  readonly regex: typeof regex
  /** Creates an argument from a trusted constant, such as a keyword. */
  readonly word: typeof word
  /** Parsers for the `value` of an annotation definition. */
  readonly values: {
    readonly cidrList: typeof cidrList
    readonly flag: typeof flag
    readonly integer: typeof integer
    readonly integerFrom: typeof integerFrom
    readonly listOf: typeof listOf
    readonly nginxTime: typeof nginxTime
    readonly objectName: typeof objectName
    readonly oneOf: typeof oneOf
    readonly regexText: typeof regexText
    readonly serverName: typeof serverName
    readonly size: typeof size
    readonly textOf: typeof textMatching
    readonly url: typeof url
  }
}

/** The helpers that `createExtension` passes to every extension. */
const extensionKit: ExtensionKit = {
  defineAnnotation,
  defineFamily,
  featureOf,
  at,
  inServer,
  inHttp,
  requestHeader,
  block,
  comment,
  directive,
  interpolated,
  list,
  literal,
  raw,
  regex,
  word,
  values: {
    cidrList,
    flag,
    integer,
    integerFrom,
    listOf,
    nginxTime,
    objectName,
    oneOf,
    regexText,
    serverName,
    size,
    textOf: textMatching,
    url,
  },
}

/**
 * Calls the default export of an extension module with `extensionKit`, and validates the result.
 *
 * @param defaultExport - the module's default export, a function that takes an `ExtensionKit`
 * @throws Error if the export or its result is malformed, or if a family or annotation name is already in use
 */
export function createExtension(defaultExport: unknown): Extension {
  if (typeof defaultExport !== 'function') throw new Error('expected a function of the kit as the default export')
  const extension: unknown = expectSynchronous(defaultExport(extensionKit), 'the default export')
  if (typeof extension !== 'object' || extension === null || Array.isArray(extension))
    throw new Error('expected an object such as { families, transform } from the default export')
  const { families: addedFamilies = [], transform } = extension as {
    readonly families?: unknown
    readonly transform?: unknown
  }
  expectSynchronous(extension, 'the default export', [addedFamilies, transform].flat())
  checkMembers(extension, { families: true, transform: true }, 'the extension')
  if (!Array.isArray(addedFamilies)) throw new Error('expected a list of families')
  if (transform !== undefined && typeof transform !== 'function') throw new Error('expected a function as transform')
  // Starts with the names of the built-in families and their annotations.
  const usedNames = new Set(families.flatMap(familyAndAnnotationNames))
  for (const family of addedFamilies as readonly Family<unknown>[]) {
    checkFamily(family)
    const names = familyAndAnnotationNames(family)
    for (const name of names)
      if (usedNames.has(name)) throw new Error(`the family or annotation ${name} exists already`)
    for (const name of names) usedNames.add(name)
  }
  // A copy of an instance of a class would lose its methods and getters.
  return {
    ...('families' in extension && { families: addedFamilies }),
    ...(transform && { transform: transform.bind(extension) }),
  }
}

/** Returns the names that a family occupies: its own, and those of its annotations. */
function familyAndAnnotationNames(family: Family<unknown>): readonly string[] {
  return [family.name, ...family.annotations.flatMap(({ names }) => names.filter((name) => name !== family.name))]
}
