// The size limit of kube-apiserver for requests.

/** The maximum size of a request body. */
export const maxBodyBytes: number = 3 * 1024 * 1024
