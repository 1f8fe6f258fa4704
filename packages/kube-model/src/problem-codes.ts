// Codes of the problems of this package; a retired code is never used again.

/** What each code means, one line each; `docs/errors.md` is generated from it. */
export const modelProblemCodes = {
  MODEL_FIELD_TYPE:
    'A field has the wrong type, such as an annotation that is not a string, or the API version was removed. The object is skipped.',
  MODEL_NOT_AN_OBJECT:
    'A YAML document or a value is not a Kubernetes object: apiVersion or kind is missing. It is skipped.',
  MODEL_YAML: 'A document is not valid YAML or JSON, or exceeds an input limit. It is skipped.',
} as const
