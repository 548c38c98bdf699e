/** Brings a snapshot that only another node has to the holder. */
import { notFound } from '../public/errors.ts';
import type { LocalSet } from '../sets/local-set.ts';
import { snapshotsByNode } from '../sets/parts.ts';
import { newestOf } from '../model/snapshots.ts';

/** Fetches a snapshot from another node, unless this node has it. Do not call this on the disk queue. */
export async function fetchSnapshot(
  { parts, copy, disk, service, record }: LocalSet,
  snapshot: string,
  signal = parts.platform.signal,
): Promise<void> {
  await disk.run(() => copy.load());
  if (copy.snapshots.includes(snapshot)) return;
  const source = (await snapshotsByNode(parts, service, record)).find(({ ids }) => ids.includes(snapshot));
  if (source === undefined) throw notFound(`no reachable node has the snapshot ${snapshot}`);
  const { streams } = parts.platform;
  const receive = async (parent: string | undefined): Promise<void> => {
    await copy.load();
    const stream = streams.open(source.node, 'volumes.send', { service, snapshot, parent }, { signal });
    await copy.receive(snapshot, stream, () => undefined, copy.snapshots);
  };
  await disk.run(async () => {
    const parent = newestOf(source.ids.filter((id) => copy.snapshots.includes(id)))?.id;
    // The other node may have deleted the parent meanwhile.
    await receive(parent).catch((error: unknown) =>
      parent === undefined ? Promise.reject(error) : receive(undefined),
    );
  });
}
