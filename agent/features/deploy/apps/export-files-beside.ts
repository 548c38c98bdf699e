/** What Docker lacks of the files that an exported app has saved beside a mounted file, such as SQLite's WAL. */
import { createReadStream } from 'node:fs';
import type { ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { entriesOf } from '#core/node/local-archive.ts';

/** A volume has those files only while the container is stopped. */
export const besideRunning = (container: string, { mounts = [] }: ContainerSpec): readonly string[] =>
  mounts.flatMap((mount) =>
    mount.type === 'volume' && mount.isFile === true && mount.readOnly !== true
      ? `any files beside ${container}:${mount.target}, such as a database's WAL (stop the app first)`
      : [],
  );

/** Names the companions in a volume's archive. Nothing puts them into Docker's container. */
export async function besideStopped(archive: string): Promise<readonly string[]> {
  const found: string[] = [];
  for await (const entry of entriesOf(createReadStream(archive))) {
    const { header } = entry.resume();
    const name = /\.robonet-beside\/.+\.companions\/stored\.([^/]+)$/.exec(header.name)?.[1];
    if (name !== undefined)
      found.push(`${name}, which Docker needs beside the mounted file (it is ${header.name} in ${archive})`);
  }
  return found;
}
