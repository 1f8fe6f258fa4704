/** The paths of helm and kubectl, as far as they are there. */
export declare function findKubeTools(): readonly string[]
