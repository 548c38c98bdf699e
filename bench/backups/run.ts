/** Backups to S3 beside restic, interrupted uploads, and a restore onto a blank machine. */
import { measuredInLab } from '#bench/in-lab.ts';
import type { SuiteOptions, SuiteResult } from '#bench/suite.ts';
import { debianImages } from '#test/lan/lab/debian-images.ts';
import { s3Server } from '#test/lan/stage/backup-site.ts';
import { type Figures, linesOf } from './figures.ts';

/** The parts of the benchmark, from which `--files` selects. */
const PARTS = ['speed', 'interruptions', 'restore'];

export async function runLibrary({ brief, photos }: SuiteOptions): Promise<SuiteResult> {
  s3Server();
  const lines = (await measuredInLab(
    'bench/backups/library.ts',
    String(photos ?? (brief ? 2_000 : 100_000)),
  )) as string[];
  return { figures: lines, table: lines.join('\n') };
}

export async function run({ brief, files }: SuiteOptions): Promise<SuiteResult> {
  const mebibytes = brief ? 200 : 2_000;
  const parts = files.length === 0 ? PARTS : files;
  if (!parts.every((part) => PARTS.includes(part))) throw new Error(`--files takes ${PARTS.join(', ')}`);
  s3Server();
  if (parts.includes('restore')) await debianImages();
  const figures = (await measuredInLab(
    'bench/backups/inside.ts',
    String(mebibytes),
    brief ? '5' : '50',
    ...parts,
  )) as Figures;
  return { figures, table: linesOf(figures, mebibytes).join('\n') };
}
