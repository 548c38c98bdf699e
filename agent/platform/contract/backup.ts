/**
 * How a feature's state gets into a backup and back (docs/internals/backups.md). It is listed inside the agent. The
 * command restores it through the ordinary API, so every check and approval applies.
 */
import type * as z from 'zod';
import type { ApiCaller } from './contract.ts';

/** What a backup holds only if the owner asks. */
export const OPTIONAL_PARTS = ['images', 'host-paths'] as const;
export type OptionalPart = (typeof OPTIONAL_PARTS)[number];

/** Content that is too large or too private for an item's value. */
export interface StateBlob {
  /** The same id means the same content, unless its access is `host`. */
  readonly id: string;
  /** The identities of the nodes that can read it. Default: any. */
  readonly on?: readonly string[] | undefined;
}

export interface StateItem<Value = unknown> {
  readonly name: string;
  /** JSON that names nodes by their names, and changes only when the owner changes something. */
  readonly value: Value;
  /** For people, if the name is a digest or a key. */
  readonly label?: string | undefined;
  readonly blobs?: readonly StateBlob[] | undefined;
  /** The items that it cannot work without, as `KIND NAME`. */
  readonly needs?: readonly string[] | undefined;
  /** It is restored only if another item needs it. */
  readonly isOnDemand?: boolean | undefined;
  /** Its data that the backup does not hold. Each completes "not in the backup: …". */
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
  /** By name, the backup's nodes that are no members of this mesh, with the nodes that take their places. */
  readonly replacedNodes: ReadonlyMap<string, string>;
  /** Set if one app is restored under another name. */
  readonly copy: { readonly from: string; readonly to: string } | undefined;
  /** The node of this name, or else the one that takes its place. */
  nodeFor(this: void, name: string): string;
  /** Adds a line to the result. */
  report(this: void, text: string): void;
  /** For a host path that holds files, and so was not filled. The restore is incomplete if it lacks some of the backup's. */
  checkKeptPath(this: void, path: string, node: string): Promise<void>;
  /** Signs the request, and waits until it is done. */
  approve(this: void, response: { readonly request?: string | null | undefined }): Promise<void>;
  /** A blob of the item. Both throw at once if the backup lacks it, or the key does not open it. */
  read(this: void, blob: string): AsyncIterable<Uint8Array>;
  readPrivate(this: void, blob: string): Promise<string>;
  /** Throws if the backup lacks one of the service's volumes. The step creates those that the mesh lacks. */
  planVolumes(this: void, service: string, volumes: readonly string[], node: string): RestoreStep;
}

/** A value that a step will ask the voters to store. */
export interface ExpectedWrite {
  /** It begins with the feature's name. A `*` stands for an id, in a key that does not exist yet. */
  readonly key: string;
  readonly value: unknown;
  /** The fields that are not known yet, such as `readers.*.wrappedKey`. They must give no rights. */
  readonly except?: readonly string[];
}

/** For a step that calls `approvals.request` instead. The store has no empty key. Name the nodes by identity. */
export function expectedRequest({ name, input, nodes }: Readonly<Record<string, unknown>>): ExpectedWrite {
  return { key: '', value: { name, input, nodes } };
}

export interface RestoreStep {
  /** The rights that it gives. They need the owner's confirmation. */
  readonly grants?: readonly string[];
  /** The admin signs these with the restore. Any other request of the step waits for a signature of its own. */
  readonly writes?: readonly ExpectedWrite[];
  /** How the result will differ from the original. */
  readonly notes?: readonly string[];
  apply(): Promise<unknown>;
  /** Runs after all steps were applied. Throws if the result does not work. */
  verify?(): Promise<void>;
}

/** A string says why the item does not apply to this mesh. Undefined if the mesh has it under another name. */
type ItemPlan = RestoreStep | string | undefined;

/** `Host` is the platform of the feature. */
export interface StateKindOn<Host, Value> {
  /** A singular noun. It is stored in backups, so it never changes. */
  readonly kind: string;
  /** It must accept the values of all earlier releases. */
  readonly schema: z.ZodType<Value>;
  /** Other kinds depend on it. The rest are restored in the order of the features. */
  readonly isFirst?: boolean;
  /** It is restored once the volumes are back and the apps have started. */
  readonly isLast?: boolean;
  list(platform: Host, parts: readonly OptionalPart[]): Promise<StateItem<Value>[]> | StateItem<Value>[];
  /** Any member may ask for any id, so only a kind with `blobAccess` may return something confidential. */
  readBlob?(platform: Host, id: string): AsyncIterable<Uint8Array>;
  /** `private` text is sealed to the recovery key before it leaves its node. `host` files are compared in every run. */
  blobAccess?(id: string): 'private' | 'host' | undefined;
  /** Where a `host` blob is on this node, without links. Throws unless it may be read. */
  hostPath?(platform: Host, id: string): Promise<string>;
  /** Whether the mesh's item is of no use with only these nodes. It then returns with an app that was lost. */
  isLost?(value: Value, nodes: Restore['nodes']): boolean;
  /** Whether the mesh has the item's record without its content, as after a dead disk. It is then restored again. */
  lacksContent?(name: string, api: ApiCaller): Promise<boolean>;
  /** For an item that the mesh lacks. It changes nothing. */
  plan(item: StateItem<Value>, restore: Restore): Promise<ItemPlan> | ItemPlan;
}
