export interface Cost {
  readonly seconds: number;
  /** The bytes that the backup target's network interface received. */
  readonly bytes: number;
}

export interface Comparison {
  readonly ours: Cost;
  readonly restic: Cost;
}

/** The results of the backup benchmark. A field is absent if its part was not run. */
export interface Figures {
  readonly first?: Comparison;
  readonly second?: Comparison;
  readonly interrupted?: { readonly runs: number; readonly generations: number; readonly failed: number };
  readonly restoreSeconds?: number;
}

const compare = (ours: number, restic: number, unit: string): string =>
  `roboNet ${ours.toFixed(1)}, restic ${restic.toFixed(1)} ${unit}; ratio ${(ours / restic).toFixed(2)}`;

export function linesOf({ first, second, interrupted, restoreSeconds }: Figures, mebibytes: number): string[] {
  return [
    first && `first backup of ${mebibytes} MiB to S3: ${compare(first.ours.seconds, first.restic.seconds, 's')}`,
    second && `sent after 1 % changed: ${compare(second.ours.bytes / 1e6, second.restic.bytes / 1e6, 'MB')}`,
    interrupted &&
      `after ${interrupted.runs} interrupted uploads: ${interrupted.failed} of ${interrupted.generations} generations fail to restore`,
    restoreSeconds &&
      `blank machine until the example app with ${mebibytes / 2} MiB answers: ${restoreSeconds.toFixed(0)} s`,
  ].filter((line) => typeof line === 'string');
}
