// The codes of the problems that this package reports. The meaning of a code never changes.

import type { ModelProblemCode } from '@kubewire/kube-model'

/** The description of each code, for the generated documentation. */
export const problemCodes = {
  IPT_SAVE_LINE: 'A line of an iptables-save text is neither a chain nor a rule.',
  IPT_SAVE_TABLE: 'An iptables-save text names a table that iptables does not have.',
  IPT_SERVICE_NAME: 'A Service, namespace or port name is invalid.',
  IPT_SERVICE_ADDRESS: 'An IP address of a Service is invalid.',
  IPT_SERVICE_NO_ADDRESS: 'A Service has no cluster IP, as is usual in manifests, so it gets no rules.',
  IPT_SERVICE_NO_ENDPOINTS:
    'The input of `generateRules` lacks the EndpointSlices of a Service, or the node name for its Local traffic policy.',
  IPT_SERVICE_PORT: 'A port number of a Service is outside 1 to 65535, or its protocol is unknown.',
  IPT_SOURCE_RANGE:
    'A load balancer source range is not a valid CIDR, so it admits nobody; or no range is of the address family in use.',
  IPT_OPTION_UNKNOWN: 'An option of `generateRules` is misspelt. It is ignored.',
  IPT_INSTALLED_FORMAT: 'In nftables mode, the option `installed` of `generateRules` is not a listing of nft.',
  IPT_ENDPOINT_ADDRESS: 'An endpoint address is invalid or does not match the addressType of its EndpointSlice.',
  IPT_ENDPOINT_PORT: 'A port of an EndpointSlice is outside 1 to 65535, or its protocol is unknown.',
  IPT_CONFIG_TEXT: 'The configuration file cannot be read or is neither YAML nor JSON.',
  IPT_CONFIG_KIND: 'The configuration file has the wrong kind or apiVersion.',
  IPT_CONFIG_TYPE: 'A field of the configuration has a value of the wrong type.',
  IPT_CONFIG_FIELD: 'A field of the configuration is unknown or duplicated; it is ignored.',
  IPT_CONFIG_VALUE: 'A field of the configuration has a value that is not allowed.',
} as const

/** The codes that can appear in the `problems` of `generateRules`. */
export type RulesProblemCode = keyof typeof problemCodes | ModelProblemCode
