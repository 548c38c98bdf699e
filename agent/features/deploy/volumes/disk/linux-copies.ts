import { batched } from '#agent/platform/control/batched.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import { pauseServices } from '#agent/platform/workloads/pause.ts';
import { streamAsRoot } from '#agent/platform/workloads/root-script.ts';
import { joinIntoBlocks } from '#core/node/block-pool.ts';
import { SECOND } from '#core/time/time.ts';
import { type CopyCalls, type SnapshotOrder, STAGING } from './calls.ts';
import { runJournalScript, snapshotWithJournals, withdrawJournals } from './journals.ts';
import type { PoolHelpers } from './pool-helpers.ts';
import { linesOf, outputOf, pathsOf, run } from './run.ts';
import * as scripts from './shell/scripts.ts';

const IDS_PER_LINK = 50;
const PAUSE_MS_MAX = 10 * SECOND;

export function linuxCopies(helpers: PoolHelpers, runDirectory: string): CopyCalls {
  const takeSnapshot = batched(takeSnapshots);
  return {
    load: (copy) => linesOf(scripts.LOAD, copy),
    createLive: (copy, live, origin) =>
      origin === null
        ? run(scripts.CREATE_LIVE, copy, live)
        : run(scripts.CLONE_LIVE, copy, live, origin.base, origin.newest, STAGING, ...origin.volumes),
    restoreVolumes: async (copy, live, id, volumes) => {
      await withdrawJournals(`${copy}/${live}`, volumes);
      await run(scripts.RESTORE_VOLUMES, copy, live, id, ...volumes);
    },
    wasWritten: (copy, live, latest) => helpers.wasWritten(`${copy}/${live}`, `${copy}/snapshots/${latest}`),
    snapshot: async (copy, order) => {
      const live = `${copy}/${order.live}`;
      let forgetWrites: (() => void) | undefined;
      const result = await snapshotWithJournals({
        copy: () => runJournalScript('copy', live),
        check: () => runJournalScript('check', live, `${copy}/snapshots/${order.id}`),
        take: async (isRepeated) => {
          forgetWrites = await helpers.noteWrites(live);
          const repetition = isRepeated ? { surplus: [], unlessSameAs: undefined } : {};
          const outcome = await helpers.timed(takeSnapshot({ copy, ...order, ...repetition }));
          if (outcome === 'lost' || outcome === 'taken' || outcome === 'unchanged') return outcome;
          throw new Error(outcome?.replaceAll('\n', '; '));
        },
        drop: () => run(scripts.DROP, copy, `snapshots/${order.id}`),
        pause: (services) => pauseServices(runDirectory, services, PAUSE_MS_MAX),
      });
      if (result !== 'lost') forgetWrites?.();
      return result;
    },
    drop: (copy, subvolumes) => run(scripts.DROP, copy, ...subvolumes),
    send: (copy, id, parent = '') => joinIntoBlocks(streamAsRoot({ script: scripts.SEND, words: [copy, id, parent] })),
    receive: async (copy, id, earlier, input) => {
      // The first word keeps the link from being empty.
      const lists = batchesOf(['earlier:', ...earlier], IDS_PER_LINK).map((ids) => ids.join(' '));
      await run(scripts.BEGIN_RECEIVE, copy, id, ...lists);
      await helpers.receive(copy, input);
    },
    commit: (copy, id, kept) => run(scripts.COMMIT_RECEIVE, copy, id, ...kept),
    usage: async (copy, folders, timeoutMs) => {
      const output = await outputOf(scripts.USAGE, copy, String(timeoutMs / 1_000), ...folders);
      return [...output.matchAll(/^ *\d+ +(\d+) +(\d+) +(\S+)$/gm)].map(([, exclusive, shared, path = '']) => ({
        path,
        exclusive: Number(exclusive),
        total: Number(exclusive) + Number(shared),
      }));
    },
    difference: async (copy, id, other) => Number(await outputOf(scripts.DIFFERENCE, copy, id, other)),
    prepareCheck: (copy, subvolume) => run(scripts.PREPARE_CHECK, copy, subvolume),
    unreadable: (copy, files) => pathsOf(scripts.UNREADABLE, copy, ...files),
    nested: (copy, live) => pathsOf(scripts.NESTED, `${copy}/${live}`),
    flatten: (copy, live, nested, target) => run(scripts.FLATTEN, copy, live, target, ...nested),
    removeCopy: (copy) => run(scripts.REMOVE_COPY, copy),
  };
}

async function takeSnapshots(orders: readonly (SnapshotOrder & { readonly copy: string })[]): Promise<string[]> {
  const words = orders.flatMap(({ copy, live, volumes, unlessSameAs = '', id, surplus }) => [
    copy,
    live,
    volumes.join(' '),
    unlessSameAs,
    id,
    surplus.join(' '),
  ]);
  const reports = (await outputOf(scripts.SNAPSHOT, scripts.SNAPSHOT_TOGETHER, ...words)).split('\0');
  return orders.map(
    ({ copy }) =>
      reports.find((report) => report.startsWith(`${copy} `))?.slice(copy.length + 1) ?? 'the snapshot was interrupted',
  );
}
