/** Reports the data that a move of a service leaves, or has left, behind. A service's folder stays on its node. */
import { inTerminal } from '#core/errors/advice.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { DataFolder } from '../public/schemas.ts';
import { dataPathsOf } from '../public/host-data.ts';
import { refused } from '../public/errors.ts';
import type { Parts } from '../cluster/parts.ts';
import type { Item } from '#agent/platform/inventory/item.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

/** The folders with data on members where the service does not run, while it runs elsewhere. */
export function leftBehind(
  { platform, records }: Parts,
  name: string,
): readonly { readonly node: string; readonly path: string }[] {
  const { replicas, dismissed } = records.placementOf(name);
  if (replicas.length === 0 || records.isGlobal(name)) return [];
  return platform.members
    .list()
    .filter(
      ({ aid, liveness }) =>
        liveness !== 'left' && !dismissed.includes(aid) && !replicas.some(({ node }) => node === aid),
    )
    .flatMap(({ aid }) =>
      records.foldersOn(aid).flatMap((folder) => (folder.name === name ? [{ node: aid, path: folder.path }] : [])),
    );
}

/** Lists the folders with data that stay on a node. */
export function foldersLeftOn(
  { records }: Parts,
  { aid: node, name: nodeName }: NodeView,
  folders: readonly DataFolder[],
): readonly Item[] {
  return folders.flatMap(({ name, path }): Item[] => {
    if (records.placementOf(name).dismissed.includes(node)) return [];
    const definition = records.definitions.local.get(name);
    const text = `${definition === undefined ? 'the stopped ' : ''}service ${name} has data in ${path} on ${nodeName}, which does not move with it`;
    const next =
      definition === undefined || definition.value.spec.on.length === 1
        ? 'Copy what you need.'
        : `Copy what you need. Or keep it there with \`robonet service update ${name} --on ${nodeName}\`.`;
    return [{ kind: 'folder', name, holding: { kind: 'service', name, text, blocks: false, folder: path, next } }];
  });
}

/** Lists the host folders that apps use on a node that leaves the mesh. No drain or failover copies them. */
export function hostFoldersOn({ records }: Parts, { aid, name: node }: NodeView): readonly Item[] {
  return records.all().flatMap(({ key: name, value: { spec } }): Item[] => {
    const usesNode = spec.on.includes(aid) || records.placementOf(name).replicas.some((each) => each.node === aid);
    const paths = dataPathsOf(spec);
    if (!usesNode || paths.length === 0) return [];
    const text = `the files of ${name} in ${paths.join(', ')} stay on ${node}, and no other node gets them`;
    return [{ kind: 'host-folder', name, impact: 'loses', text, next: 'Copy what you need, or keep that disk.' }];
  });
}

/** Stops reporting the data that a service left on a node. Returns the path of that folder. */
export async function dismiss(
  parts: Parts,
  name: string,
  reference: string,
  by: Principal,
  dryRun: boolean,
): Promise<string> {
  const { platform, records } = parts;
  const node = platform.members.find(reference);
  for (;;) {
    const stored = await records.placements.get(name);
    records.find(name);
    const path = records.foldersOn(node.aid).find((folder) => folder.name === name)?.path;
    if (
      stored === undefined ||
      path === undefined ||
      stored.value.replicas.some((replica) => replica.node === node.aid)
    )
      throw refused(`${name} has left no data on ${node.name}`, inTerminal(`See \`robonet service list ${name}\`.`));
    const value = { ...stored.value, dismissed: [...new Set([...stored.value.dismissed, node.aid])] };
    const checks = [{ kind: 'revision', key: name, equals: stored.revision }] as const;
    const writes = [{ kind: 'put', key: name, value }] as const;
    if ((await records.placements.as(by).transact({ checks, writes, dryRun })).succeeded) return path;
  }
}
