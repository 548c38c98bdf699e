/** The features' state, as a generation of the folder `mesh` lists it. Pure. */
import * as z from 'zod';
import { OPTIONAL_PARTS } from '#agent/platform/contract/backup.ts';

/** The name of the manifest's entries in a generation. A blob's entries are named `KIND ID`. */
export const MANIFEST = 'manifest';
/** The `kind` of the saved items that are apps or other services. */
export const SERVICE = 'service';
export const BACKUP_SCHEDULE = 'backup schedule';

export const optionalParts = z
  .array(z.enum(OPTIONAL_PARTS))
  .describe('what a backup may hold beside volumes and settings');

export const lineage = z
  .array(z.string().max(64))
  .max(100)
  .describe('ids of meshes, each restored from the one before; empty if unknown');

export const savedBlob = z.object({
  id: z.string().max(1_000),
  access: z.enum(['private', 'host']).optional(),
  on: z.array(z.string()).optional().describe('the nodes that can read it'),
});

export const savedItem = z.object({
  kind: z.string(),
  name: z.string(),
  label: z.string().optional(),
  isOnDemand: z.boolean().optional(),
  value: z.unknown(),
  blobs: z.array(savedBlob).default([]),
  needs: z.array(z.string()).default([]),
  omitted: z.array(z.string()).default([]),
});
export type SavedItem = z.infer<typeof savedItem>;

export const exported = z.union([
  z.object({
    item: savedItem,
    optionalBlobs: z.array(z.string()).optional().describe('the ids of the blobs whose nodes may all be away'),
  }),
  z.object({ omitted: z.string().describe('state that no backup holds') }),
  z.object({ kind: z.string(), error: z.string() }),
]);
export type Exported = z.infer<typeof exported>;

export const manifestSchema = z.object({
  parts: optionalParts,
  /** The words of `--include`, which later runs remember. */
  include: z.array(z.string()).readonly().optional(),
  excludes: z.array(z.string()).optional(),
  nodes: z.array(z.string()),
  /**
   * The IDs of the meshes that were each restored from the one before, ending with the mesh that wrote this manifest.
   */
  lineage: lineage.optional(),
  /** The public key to which this generation's secrets are sealed. */
  recoveryKey: z.string().nullish(),
  /** The generation number under which the same backup run saved the volumes, which it numbers separately. */
  volumes: z.int().optional(),
  items: z.array(savedItem),
  omitted: z.array(z.string()),
  /** What the run could not read, so that an earlier copy stands in: items by title, and volumes by service. */
  outdated: z.array(z.string()).default([]),
});
export type Manifest = z.infer<typeof manifestSchema>;

export const keyOf = ({ kind, name }: Pick<SavedItem, 'kind' | 'name'>): string => `${kind} ${name}`;
export const titleOf = ({ kind, name, label }: SavedItem): string => `${kind} ${label ?? name}`;
export const blobName = (kind: string, id: string): string => `${kind} ${id}`;
/** Returns the host path that a blob name stands for. Undefined unless the blob is a host path of a service. */
export const hostPathOf = (name: string): string | undefined => /^service host \S+ (\/.*?)\/?$/s.exec(name)?.[1];
export const appOfHostPath = (name: string): string | undefined => /^service host (\S+) /.exec(name)?.[1];

export function hostPathIdsOf(items: readonly SavedItem[]): string[] {
  return items.flatMap(({ blobs }) => blobs.filter(({ access }) => access === 'host').map(({ id }) => id));
}

/** Returns the apps that the run has copied completely. */
export function restorableApps({ items, outdated }: Manifest): string[] {
  const isOutdated = (item: SavedItem): boolean =>
    outdated.some((name) => name === titleOf(item) || name.split(/[/@]/)[0] === item.name);
  return items.filter((item) => item.kind === SERVICE && !isOutdated(item)).map(({ name }) => name);
}

/** Returns the items that `item` needs, followed by `item` itself. */
export function withNeeds(item: SavedItem, items: readonly SavedItem[]): SavedItem[] {
  return [...items.filter((other) => item.needs.includes(keyOf(other))), item];
}
