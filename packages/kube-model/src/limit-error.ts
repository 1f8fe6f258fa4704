// An error for functions that do not return a list of problems, such as the simulators.

/** Thrown when input exceeds a limit on depth, size or number of steps. */
export class LimitError extends Error {}
