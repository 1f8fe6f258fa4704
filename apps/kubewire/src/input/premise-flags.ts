// The flags with which the user states what the files do not show. An environment of kubewire.yaml has the same settings.

export const premiseFlags = {
  complete: { kind: 'bool', default: false, help: 'the files are the whole cluster: what they lack does not exist' },
  private: {
    kind: 'array',
    default: [],
    help: 'a class, gateway/NAMESPACE/NAME or svc/NAMESPACE/NAME whose address is private; may be repeated',
  },
  reviewed: {
    kind: 'array',
    default: [],
    help: 'a key or object that is not simulated but lets nobody in, as an undecided answer names it; may be repeated',
  },
} as const
