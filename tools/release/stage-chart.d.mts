/** Writes a copy of a chart that names the images of this registry to `directory/DAEMON`, and returns that path. */
export declare function stageChart(
  daemon: string,
  directory: string,
  release: {
    readonly registry: string
    readonly tag: string
    readonly chartVersion: string
    readonly chartName?: string
  },
): string
