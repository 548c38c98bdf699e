/** Remembers across a restart whether the agent stopped in order. It writes at start, on joining and at stop, never while idle. */
import { readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import { textOf, utf8 } from '#core/bytes/bytes.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import type { Millis } from '#core/time/time.ts';
import type { HealthReport } from './public/report.ts';

const FILE = 'run';

export function recordRun({ directory, node, log }: Platform): {
  readonly previous: HealthReport['previousRun'];
  stop(): void;
} {
  const path = join(directory, FILE);
  // Without the record a blackout goes unreported, and a disk that refuses it is a problem of its own.
  const tolerant = <Result>(action: () => Result): Result | null => {
    try {
      return action();
    } catch (error) {
      log('warning', `the record of this run is unavailable: ${messageOf(error)}`);
      return null;
    }
  };
  const write = (state: 'running' | 'stopped'): void =>
    void tolerant(() => {
      const { mesh } = node.ownStatus();
      if (mesh === null) return;
      ensureDirectory(directory);
      replaceFile(path, utf8(`${state} ${mesh.id}\n`));
    });
  const previous = tolerant(() => {
    const [state, meshId] = (textOf(readWholeFile(path, 1024) ?? new Uint8Array()) ?? '').trim().split(' ');
    if (meshId === undefined || meshId !== node.ownStatus().mesh?.id) return null;
    return state === 'stopped'
      ? { isClean: true, at: statSync(path).mtimeMs }
      : { isClean: false, at: lastWriteIn(dirname(directory)) };
  });
  write('running');
  const unsubscribe = node.onEvent(({ code }) => {
    if (code === 'JOINED' || code === 'MESH_FOUNDED') setImmediate(write, 'running');
  });
  return {
    previous,
    stop: () => {
      unsubscribe();
      write('stopped');
    },
  };
}

/**
 * Returns the time of the latest write in the features' folders. The features that write regularly start after this
 * feature, so the time is from the previous run.
 */
function lastWriteIn(features: string): Millis {
  const folders = readdirSync(features, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  const files = folders.flatMap(({ name }) =>
    readdirSync(join(features, name)).map((file) => join(features, name, file)),
  );
  return files.reduce((latest, file) => Math.max(latest, statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0), 0);
}
