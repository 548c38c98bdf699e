/** Backups to S3 beside restic, interrupted uploads, and a restore onto a blank machine. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import { s3Server } from '#test/lan/stage/backup-site.ts';

export interface Cost {
  readonly seconds: number;
  /** What the target's network card received. */
  readonly bytes: number;
}

export interface Figures {
  readonly first: { readonly ours: Cost; readonly restic: Cost };
  readonly second: Figures['first'];
  readonly interrupted: { readonly runs: number; readonly generations: number; readonly failed: number };
  readonly restoreSeconds: number;
}

export async function run({ brief }: SuiteOptions): Promise<SuiteResult> {
  const mebibytes = brief ? 200 : 2_000;
  s3Server();
  await debianImages();
  const figures = (await measuredInLab('bench/backups/inside.ts', String(mebibytes), brief ? '5' : '50')) as Figures;
  const { first, second, interrupted, restoreSeconds } = figures;
  const compare = (ours: number, restic: number, unit: string): string =>
    `roboNet ${ours.toFixed(1)}, restic ${restic.toFixed(1)} ${unit}; ratio ${(ours / restic).toFixed(2)}`;
  const lines = [
    `after ${interrupted.runs} interrupted uploads: ${interrupted.failed} of ${interrupted.generations} generations fail to restore`,
    `first backup of ${mebibytes} MiB to S3: ${compare(first.ours.seconds, first.restic.seconds, 's')}`,
    `sent after 1 % changed: ${compare(second.ours.bytes / 1e6, second.restic.bytes / 1e6, 'MB')}`,
    `blank machine until the example app with ${mebibytes / 2} MiB answers: ${restoreSeconds.toFixed(0)} s`,
  ];
  return { figures, table: lines.join('\n') };
}
