/**
 * How a feature's state gets into a backup and back (docs/internals/backups.md). It is listed inside the agent. The
 * command restores it through the ordinary API, so every check and approval applies.
 */
import type { Touch } from './effects.ts';
import type { Principal } from './principal.ts';
import type * as z from 'zod';
import type { ApiCaller } from './contract.ts';

/** What the owner can leave out of a backup. */
export const OPTIONAL_PARTS = ['images', 'host-paths'] as const;
export type OptionalPart = (typeof OPTIONAL_PARTS)[number];

/** Content that is too large or too private for an item's value. */
export interface StateBlob {
  /** Identifies the content: equal ids mean equal content, unless the blob's access is `host`. */
  readonly id: string;
  /** The identities of the nodes that can read it. Default: any. */
  readonly on?: readonly string[] | undefined;
}

export interface StateItem<Value = unknown> {
  readonly name: string;
  /** JSON that names nodes by their names, and changes only when the owner changes something. */
  readonly value: Value;
  /** A readable name, for an item whose `name` is a digest or a key. */
  readonly label?: string | undefined;
  readonly blobs?: readonly StateBlob[] | undefined;
  /** The other items that this item depends on, as `KIND NAME`. */
  readonly needs?: readonly string[] | undefined;
  /** True if the item is restored only when another item needs it. */
  readonly isOnDemand?: boolean | undefined;
  /** The item's data that the backup leaves out. Each entry completes "not in the backup: …". */
  readonly omitted?: readonly string[] | undefined;
}

export interface Restore {
  readonly api: ApiCaller;
  /** The online nodes that can host work. A remote device gets only what was its own. */
  readonly nodes: readonly {
    readonly aid: string;
    readonly name: string;
    readonly architecture: string;
    readonly isRemote?: boolean;
  }[];
  /** Maps the name of each node of the backup that is not in this mesh to the node that replaces it. */
  readonly replacedNodes: ReadonlyMap<string, string>;
  /** Set if one app is restored under another name. */
  readonly copy: { readonly from: string; readonly to: string } | undefined;
  /** Returns the node with this name, or else the node that replaces it. */
  nodeFor(this: void, name: string): string;
  /** Adds a line to the result. */
  report(this: void, text: string): void;
  /**
   * Checks a host path that was not restored because it already holds files. The restore is incomplete if the path
   * lacks some of the backup's files.
   */
  checkKeptPath(this: void, path: string, node: string): Promise<void>;
  /** Signs the request, and waits until it is done. */
  approve(this: void, response: { readonly request?: string | null | undefined }): Promise<void>;
  /**
   * Reads a blob of the item. This method and `readPrivate` throw at once if the backup lacks the blob, or the key does
   * not decrypt it.
   */
  read(this: void, blob: string): AsyncIterable<Uint8Array>;
  readPrivate(this: void, blob: string): Promise<string>;
  /**
   * Returns a step that creates those volumes of the service that the mesh lacks. Throws if the backup lacks one of the
   * volumes.
   */
  planVolumes(this: void, service: string, volumes: readonly string[], node: string): RestoreStep;
}

/** A value that a step will ask the voters to store. */
export interface ExpectedWrite {
  /** The store key, which begins with the feature's name. A `*` stands for an id, in a key that does not exist yet. */
  readonly key: string;
  readonly value: unknown;
  /** The fields that are not known yet, such as `readers.*.wrappedKey`. They must give no rights. */
  readonly except?: readonly string[];
}

/**
 * Describes the request of a step that calls `approvals.request` instead of writing a key. The empty key marks it,
 * since the store has no such key. Name the nodes by identity.
 */
export function expectedRequest({ name, input, nodes }: Readonly<Record<string, unknown>>): ExpectedWrite {
  return { key: '', value: { name, input, nodes } };
}

export interface RestoreStep {
  /** The rights that this step grants, which the owner must confirm. */
  readonly grants?: readonly string[];
  /**
   * The writes that the admin signs together with the restore. Any other request of the step waits for its own
   * signature.
   */
  readonly writes?: readonly ExpectedWrite[];
  /** How the result will differ from the original. */
  readonly notes?: readonly string[];
  apply(): Promise<unknown>;
  /** Runs after all steps were applied. Throws if the result does not work. */
  verify?(): Promise<void>;
}

/**
 * The step that restores an item, or a string that says why the item does not apply to this mesh. Undefined if the mesh
 * has the item under another name.
 */
type ItemPlan = RestoreStep | string | undefined;

/**
 * Describes how one kind of a feature's state is backed up and restored. `Host` is the type of the feature's platform.
 */
export interface StateKindOn<Host, Value> {
  /** The kind's name, a singular noun. It is stored in backups, so it must never change. */
  readonly kind: string;
  /** The schema of an item's value. It must accept the values of all earlier releases. */
  readonly schema: z.ZodType<Value>;
  /**
   * True if the kind is restored first, because other kinds depend on it. The rest follow in the order of the features.
   */
  readonly isFirst?: boolean;
  /** True if the kind is restored last, after the volumes are restored and the apps have started. */
  readonly isLast?: boolean;
  list(
    platform: Host,
    parts: readonly OptionalPart[],
    by?: Principal,
  ): Promise<StateItem<Value>[]> | StateItem<Value>[];
  /**
   * Streams a blob's content. Any node may request any id, so only a kind with `blobAccess` may return confidential
   * data.
   */
  readBlob?(platform: Host, id: string): AsyncIterable<Uint8Array>;
  /**
   * Returns how a blob is treated. `private` text is encrypted to the recovery key before it leaves its node. `host`
   * files are checked for changes in every backup.
   */
  blobAccess?(id: string): 'private' | 'host' | undefined;
  /** Returns the rights that the caller needs to list the items or, with `id`, to read that blob. */
  touches?(platform: Host, by: Principal, id?: string): readonly Touch[];
  /**
   * Returns the path of a `host` blob on this node, with symbolic links resolved. Throws unless the path may be read.
   */
  hostPath?(platform: Host, id: string): Promise<string>;
  /**
   * Whether the mesh's existing item is unusable with only these nodes. Such an item is restored together with an app
   * that was lost.
   */
  isLost?(value: Value, nodes: Restore['nodes']): boolean;
  /** Whether the mesh has the item's record without its content, as after a dead disk. It is then restored again. */
  lacksContent?(name: string, api: ApiCaller): Promise<boolean>;
  /** Plans the restore of an item that the mesh lacks. Planning changes nothing. */
  plan(item: StateItem<Value>, restore: Restore): Promise<ItemPlan> | ItemPlan;
}
