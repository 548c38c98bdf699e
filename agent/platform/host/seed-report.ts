/**
 * Passes the result of applying the seed file at boot to the agent, which has fewer rights and cannot read the SD card.
 * The report is kept in memory (`/run`), so each boot writes a new one.
 */
import { join } from 'node:path';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';

/**
 * The result of applying the seed file: it was applied (`followed`), or it is invalid or missing, with a reason for the
 * user.
 */
export type SeedReport =
  | { readonly state: 'followed'; readonly warnings?: readonly string[] }
  | { readonly state: 'bad' | 'missing'; readonly reason: string };

const REPORT_BYTES_MAX = 4_096;

export function followed(warnings: readonly string[] = []): SeedReport {
  return warnings.length === 0
    ? { state: 'followed' }
    : { state: 'followed', warnings: warnings.slice(0, 8).map((text) => text.slice(0, 240)) };
}

export function leaveSeedReport(runDirectory: string, report: SeedReport): void {
  ensureDirectory(runDirectory, 0o750);
  replaceFile(pathIn(runDirectory), utf8(JSON.stringify(report)), 0o640);
}

/** Reads this boot's seed report. Returns null on machines that have no seed file and need none. */
export function seedReport(runDirectory: string): SeedReport | null {
  const bytes = readWholeFile(pathIn(runDirectory), REPORT_BYTES_MAX);
  if (bytes === undefined) return null;
  const report: unknown = JSON.parse(textOf(bytes) ?? 'null');
  if (typeof report !== 'object' || report === null || !('state' in report)) return null;
  if (report.state === 'followed')
    return followed('warnings' in report && Array.isArray(report.warnings) ? report.warnings.map(String) : []);
  const reason = 'reason' in report && typeof report.reason === 'string' ? report.reason : 'the seed cannot be used';
  return { state: report.state === 'missing' ? 'missing' : 'bad', reason };
}

function pathIn(runDirectory: string): string {
  return join(runDirectory, 'seed.json');
}
