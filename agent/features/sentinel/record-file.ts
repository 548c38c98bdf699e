/** Keeps the peers' records across restarts. A damaged file or a full disk never stops the agent. */
import { dirname } from 'node:path';
import * as z from 'zod';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import type { Log } from '#core/log/log.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { type PeerRecord, recordSchema } from './model.ts';

const FILE_BYTES_MAX = 8 * 1024 * 1024;

export function loadRecords(path: string, log: Log): Record<string, PeerRecord> {
  try {
    const bytes = readWholeFile(path, FILE_BYTES_MAX);
    return bytes === undefined ? {} : z.record(z.string(), recordSchema).parse(JSON.parse(textOf(bytes) ?? ''));
  } catch (error) {
    log('warning', `Sentinel learns its baselines anew, because ${path} is unreadable: ${messageOf(error).slice(0, 200)}`);
    return {};
  }
}

export function saveRecords(path: string, records: Readonly<Record<string, PeerRecord>>, log: Log): void {
  try {
    ensureDirectory(dirname(path));
    replaceFile(path, utf8(JSON.stringify(records)));
  } catch (error) {
    log('warning', `Sentinel's baselines were not saved: ${messageOf(error)}`);
  }
}
