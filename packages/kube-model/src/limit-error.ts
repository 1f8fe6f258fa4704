// For functions that return no problems, such as the simulators.

/** The input is beyond a stated limit of depth, size or steps. */
export class LimitError extends Error {}
