/** Brings a snapshot that only another node has to this node. */
import { notFound } from '../public/errors.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { snapshotsByNode } from '../sets/parts.ts';
import { parseSnapshot } from '../public/snapshot-id.ts';
import { whileSpaceLasts } from './space-guard.ts';
import { compareSnapshots, newestOf } from '../model/snapshots.ts';

interface Options {
  readonly signal?: AbortSignal;
  /** True for a copy that no command waits for. It then fails before the disk is full. */
  readonly sparesDisk?: boolean;
}

/** Fetches a snapshot from another node, unless this node has it. Do not call this on the disk queue. */
export async function fetchSnapshot(
  { parts, copy, disk, service, record }: LocalSet,
  snapshot: string,
  { signal = parts.platform.signal, sparesDisk = false }: Options = {},
): Promise<void> {
  await disk.runExclusive(() => copy.load());
  if (copy.snapshots.includes(snapshot)) return;
  const source = (await snapshotsByNode(parts, service, record)).find(({ ids }) => ids.includes(snapshot));
  if (source === undefined) throw notFound(`no reachable node has the snapshot ${snapshot}`);
  const { streams } = parts.platform;
  const receive = async (parent: string | undefined): Promise<void> => {
    await copy.load();
    const stream = streams.open(source.node, 'volumes.send', { service, snapshot, parent }, { signal });
    await copy.receive(snapshot, sparesDisk ? whileSpaceLasts(parts, stream) : stream, () => undefined, copy.snapshots);
  };
  await disk.runExclusive(async () => {
    const common = source.ids.filter((id) => copy.snapshots.includes(id));
    // A later snapshot may be from another branch of the history, and then differs by the changes of both.
    const earlier = common.filter((id) => compareSnapshots(parseSnapshot(id), parseSnapshot(snapshot)) < 0);
    const parent = (newestOf(earlier) ?? newestOf(common))?.id;
    // The other node may have deleted the parent meanwhile.
    await receive(parent).catch((error: unknown) =>
      parent === undefined ? Promise.reject(error) : receive(undefined),
    );
  });
}
