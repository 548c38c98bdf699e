/** `store scrub`: every node with the key verifies its part, and the results are added up. */
import type { Platform } from '#agent/platform/feature.ts';
import { isFault } from '#core/errors/fault.ts';
import type { ScrubReport } from './contract.ts';
import type { Entry } from './public/catalog-entry.ts';
import type { ScrubProgress } from './engine/repair.ts';
import type { StorageNode, Unlocked } from './engine/storage-node.ts';
import { snapshots } from './snapshots.ts';

const NAMES_MAX = 100;

export async function* scrubNode(node: StorageNode): AsyncGenerator<ScrubProgress> {
  const progress: ScrubProgress = { checkedBytes: 0, unavailable: [] };
  yield* snapshots(node.scrub(progress), () => ({
    ...progress,
    unavailable: progress.unavailable.slice(0, NAMES_MAX),
  }));
}

export async function* scrubMesh(
  { streams }: Platform,
  { env, cluster, replicator, repair }: Unlocked,
  signal: AbortSignal,
): AsyncGenerator<ScrubReport> {
  await replicator.pullAll();
  const before = cluster.reachable();
  const progress = new Map<string, ScrubProgress>();
  const skipped = new Set<string>();
  // A node that is rebuilding its index does not know all of its copies.
  const skipUnable = (): void => {
    const able = cluster.reachable().filter(({ report }) => report.index === 'complete');
    for (const { id, name } of env.members()) if (!able.some((node) => node.id === id)) skipped.add(name);
  };
  skipUnable();
  let done = false;
  let unreadable: readonly Entry[] = [];
  const scrubbing = before
    .filter(({ report }) => report.hasKey)
    .map(async ({ id, name }) => {
      try {
        for await (const latest of streams.open(id, 'objects.scrub-node', {}, { signal })) progress.set(id, latest);
      } catch (error) {
        if (!isFault(error)) throw error;
        skipped.add(name);
      }
    });
  const finished = Promise.all(scrubbing).then(async () => {
    await replicator.openWrites();
    // Each node verified only its own copies, and may have counted on others that have turned out damaged since.
    unreadable = await repair.findUnreadable();
    // A node without the key has no stream that would fail when it goes away.
    skipUnable();
    done = true;
  });
  yield* snapshots(finished, () => ({
    done,
    skipped: [...skipped],
    checkedBytes: [...progress.values()].reduce((sum, { checkedBytes }) => sum + checkedBytes, 0),
    ...namesOf(unreadable),
    damaged: before.flatMap(({ id, name, report }) => {
      const copies = (cluster.peer(id).report?.damaged ?? 0) - report.damaged;
      return copies > 0 ? [{ node: name, disk: report.disk, copies }] : [];
    }),
  }));
}

/**
 * Lists the names of unreadable versions. Current files come first, so that the limit never hides one behind old
 * versions.
 */
function namesOf(unreadable: readonly Entry[]): Pick<ScrubReport, 'unavailable' | 'onlyOldVersions' | 'unlisted'> {
  const current = new Set(unreadable.flatMap(({ name, isCurrent }) => (isCurrent ? name : [])));
  const old = new Set(unreadable.flatMap(({ name }) => (current.has(name) ? [] : name)));
  const names = [...[...current].sort(), ...[...old].sort()];
  const shown = names.slice(0, NAMES_MAX);
  return {
    unavailable: shown,
    onlyOldVersions: shown.filter((name) => old.has(name)),
    unlisted: names.length - shown.length,
  };
}
