/** What the volumes feature offers to other features in the same agent. */
import type { Touch } from '#agent/platform/contract/effects.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Span } from '#agent/platform/definitions/undo-points.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Advice } from '#core/errors/advice.ts';
import type { AttachedVolumes } from '#agent/platform/workloads/workloads.ts';
import type { Transaction } from '#mesh/store/types.ts';
import type { VolumeSet, KeptUpdate, Mark, UpdateGroup, UpdateScope } from './records.ts';
import type { Rescue, VolumeLoss, BackedUpFiles } from './relocation.ts';
import type { LiveFolder } from './live-folders.ts';
import type { Wait } from './wait.ts';
import type { VolumeView } from './schemas.ts';

/** What placement needs to know of a service's volumes. */
export interface VolumeState extends Pick<VolumeSet, 'epoch' | 'holder' | 'standbys' | 'policy'> {
  readonly kinds: VolumeSet['volumes'];
  readonly canMove: boolean;
  /** True if the owner has moved the volumes to their holder. */
  readonly isChosen?: boolean;
  /** True while an update is on trial or kept. */
  readonly isUpdating?: boolean;
  /** The holder before the last takeover. Set only until that node's lease has ended. */
  readonly formerHolder?: string | undefined;
  /** The holder before this one, which may be shutting down. Only a new holder has this information. */
  readonly arrivedFrom?: string | undefined;
  /**
   * Whether each standby's copy is recent. Only the holder has this information, so the order of successors must not
   * depend on it.
   */
  readonly copies: Readonly<Record<string, 'recent' | 'old'>>;
}

/** The apps that share a floating address, and can run on one node. */
export interface AddressGroup {
  readonly address: string;
  /** The node on which they should run. It is the first of `order`. */
  readonly node: string;
  /** The app on `node` that the others follow when it moves. Undefined until one of them is there. */
  readonly anchor: string | undefined;
  /** The names of the apps, also that of the anchor. */
  readonly apps: readonly string[];
  /** The nodes that can run all of them. */
  readonly nodes: readonly string[];
  /** All online nodes, the best for these apps first. */
  readonly order: readonly string[];
}

export interface HolderState extends Pick<VolumeState, 'canMove' | 'isChosen'>, Pick<VolumeSet, 'brokenHolders'> {
  readonly node: string;
}

/** Where a service's volumes should be. */
export interface VolumeLayout {
  /** The present holder, or `nextHolder` if the present holder must hand over. */
  readonly holder: string;
  readonly nextHolder: string | undefined;
  /** True if the holder hands over only because `nextHolder` is the app's home. */
  readonly isReturn?: boolean;
  readonly standbys: readonly string[];
  /** The standbys that can run the service, best first. Of those with the newest copy, the first takes over. */
  readonly successors: readonly string[];
}

/** What the services feature has decided for a service's volumes. */
export interface VolumePlan {
  readonly volumes: Readonly<
    Record<string, { readonly copies?: number | undefined; readonly windowMs?: number | undefined }>
  >;
  /** Whether the service should run. `stopped`: it is scaled to 0. `removed`: no service uses these volumes. */
  readonly use: 'running' | 'stopped' | 'removed';
  /**
   * True while an update that removes the service's last volume is not proven. `use` is then `removed`, but the earlier
   * version may still run, or return.
   */
  readonly isUsedByEarlierVersion?: boolean | undefined;
  /** True until the app has moved in from Docker, which may still use its folders. */
  readonly isMovingIn?: boolean | undefined;
  /** True if a standby takes over only on the owner's command. */
  readonly isManual?: boolean | undefined;
  /**
   * True if host paths keep the service on one node. Its standbys are then no `candidates`, and `isManual` is true.
   */
  readonly isTied?: boolean | undefined;
  /** True if a standby takes over by itself even though it lacks changes that the service has synced. */
  readonly acceptsLoss?: boolean | undefined;
  /** True if a container can write a single file of a volume, whose folder is then not in that volume. */
  readonly mountsFile?: boolean | undefined;
  /** The node whose project folders show these volumes, if any. */
  readonly folderNode?: string | undefined;
  /** The node at whose address clients know the service, if any. */
  readonly homeNode?: string | undefined;
  /** True if the volumes stay on their holder while it reboots. */
  readonly waitsForReboot?: boolean;
  /** The identities of the only nodes that may run the service. Empty if all nodes may. */
  readonly on: readonly string[];
  /**
   * The reachable nodes that can start the service now, followed by the nodes in `awaitingDevice`, which lack only its
   * hardware device.
   */
  readonly candidates: readonly string[];
  readonly awaitingDevice?: readonly string[];
  readonly group?: AddressGroup | undefined;
  /** What a plan must say if it moves the service away from its holder. */
  readonly moveWarnings?: readonly string[];
  /** The device names that the service follows from node to node. */
  readonly devices?: readonly string[];
  /** The members that may ever run the service, even if they are offline or draining. */
  readonly allowed: readonly string[];
  /** The only epoch in which `layout` is valid. Both fields are undefined until the volumes exist. */
  readonly epoch: number | undefined;
  readonly layout: VolumeLayout | undefined;
}

/** A change of the version that runs on a service's volumes. */
export interface Update {
  readonly from: string | null;
  readonly to: string;
  /** True if clients' connections wait, so that the update can be undone until it is committed. */
  readonly isTrial: boolean;
  /** The id of the deployment that asks for `to`. */
  readonly deployment: string;
  /** What the trial concerns. By default, the whole service. */
  readonly scope?: UpdateScope | undefined;
  /** The snapshot on which the new version starts, instead of the present contents. */
  readonly restore?: string | undefined;
  /** The group whose volumes return to `restore`, in an update without a trial. By default, all volumes do. */
  readonly restoredGroup?: UpdateGroup | undefined;
  /** True if the contents that `restore` replaces may hold real work. They then stay until the owner deletes them. */
  readonly setsAside?: boolean;
}

export interface UndoStep {
  /** The name of the service. */
  readonly name: string;
  readonly action: string;
  /** The snapshot that the step restores. Absent for a move. */
  readonly snapshot?: string;
  readonly run: () => Promise<void>;
}

export interface VolumeUndo {
  /** The steps in order. A service's data is restored before its volumes move back. */
  readonly steps: UndoStep[];
  readonly skips: { name: string; reason: string }[];
}

export interface HeldFolder {
  readonly path: string;
  readonly release?: () => void;
}

/** Information about this node's volumes, for the guard against apps that fill a disk. */
export interface LocalSpace {
  /** Returns the free and total space of the file system of replicated volumes, without starting a process. */
  measure(): Promise<{ readonly freeBytes: number; readonly totalBytes: number }>;
  /** Returns the folders of a service's volumes. Empty unless this node holds the volumes. */
  foldersOf(
    service: string,
  ): readonly { volume: string; kind: VolumeView['kind']; path: string; limitBytes: number | null }[];
  noteSize(service: string, volume: string, bytes: number): void;
  /**
   * Whether a volume contains the path. A file that was found is looked up again only after a new snapshot, or once a
   * minute.
   */
  hasFile(service: string, volume: string, path: string): Promise<boolean>;
  /** Returns a sentence about the space that the service's snapshots hold, or empty advice. */
  pruningAdvice(service: string): Advice;
}

/** The steps of moving this node's volumes to another data disk. */
export interface VolumeRelocation {
  /**
   * Returns the folder that has this node's volumes, or undefined if the node has never kept a volume. Throws while the
   * disk is missing.
   */
  folder(): string | undefined;
  /** Returns the folder that has this node's volumes if that folder is missing, and otherwise undefined. */
  missingFolder(): string | undefined;
  /** The services whose volumes this node holds. */
  heldServices(): readonly string[];
  /**
   * Runs one pass of copying the pool to `folder`. Repairs damaged files, and returns the damaged snapshots. The final
   * pass runs within `whileStopped`.
   */
  copyPool(folder: string, isFinal: boolean, rescue: Rescue): Promise<readonly VolumeLoss[]>;
  /** Repairs the damaged files of local volumes. Returns false if there are none. */
  mendLocal(rescue: Rescue): Promise<boolean>;
  /** Resolves when no import, restore, update or transfer is under way. */
  untilIdle(signal: AbortSignal): Promise<void>;
  /** Stops every writer, runs `copy`, unmounts the pool, and runs `commit`, which changes the data disk. */
  whileStopped(copy: () => Promise<void>, commit: () => void): Promise<void>;
  /** Opens the pool on the present disk, and frees what the passes have kept in it. */
  end(): Promise<void>;
}

/** Resolves to why a standby cannot continue a tied service, such as a missing host path, or to null if it can. */
export type TieCheck = (service: string, node: string, by: Principal) => Promise<string | null>;

/** Returns the right that the principal needs to read an app's volumes, beyond that to a protected app. */
export type ReadingCheck = (app: string, by: Principal) => readonly Touch[];

export interface Volumes {
  provideTieCheck(check: TieCheck): void;
  provideReadingCheck(check: ReadingCheck): void;
  /** `check` returns whether a manager may change an app without an admin. */
  provideManagerCheck(check: (app: string) => boolean): void;
  /** The folders on this node that show a volume. */
  liveFolders(): readonly LiveFolder[];
  /**
   * Closes the service's live folders until its trial has ended. Returns whether a program of this node may have
   * written to one of them during the trial.
   */
  endHostWrites(service: string): Promise<boolean>;
  relocation(): VolumeRelocation;
  /** Lets a move to another disk take an unreadable file from the backup. */
  provideBackups(files: BackedUpFiles): void;
  readonly space: LocalSpace;
  /**
   * Returns the replication window, in milliseconds, that these nodes' disks can afford for the service's volumes, for
   * a plan. Undefined without standbys.
   */
  windowOn(service: string, nodes: readonly string[]): Promise<number | undefined>;
  /**
   * Keeps a snapshot for `sentinel undo`. Call this before `by` can change the service's data. Throws if a snapshot is
   * needed and none can be taken.
   */
  keepUndoPoint(service: string, by: Principal): Promise<void>;
  /** Plans the steps that return all volumes to their state before a node's changes. */
  planUndo(span: Span, caller: ApiContext): VolumeUndo;
  /**
   * Returns the volumes' id, the version that clients last reached, and the version on trial. Undefined without
   * replicated volumes.
   */
  versionsOf(service: string):
    | {
        readonly id: string;
        readonly committed: string | undefined;
        readonly onTrial: string | undefined;
        /** What the trial concerns. Undefined without a trial. */
        readonly scope: UpdateScope | undefined;
        readonly kept: KeptUpdate | undefined;
        readonly marks: readonly (Mark & { readonly at: number })[];
      }
    | undefined;
  /**
   * Takes the snapshot that precedes an update. Call this on the holder after `attach`, and attach again if the update
   * restores a snapshot.
   */
  beginUpdate(service: string, update: Update): Promise<void>;
  /** Makes the data of a version on trial permanent. Must succeed before any client reaches that version. */
  commitUpdate(service: string, version: string): Promise<void>;
  /** If this node holds volumes that are on trial, stops their containers and returns them to the marked snapshot. */
  undoUpdate(service: string): Promise<void>;
  /**
   * Turns the trial into a kept update, whose data is never undone by itself. With `isCommitted`, it does that for the
   * last update, which has passed its trial.
   */
  keepUpdate(service: string, deployment: string, isCommitted?: boolean): Promise<void>;
  /**
   * Stops the containers that a kept update has changed, and records that its version has failed. See `KeptUpdate` for
   * `hasReachedOthers`.
   */
  failUpdate(service: string, hasReachedOthers: boolean): Promise<void>;
  /**
   * Turns a committed update into a kept update that has failed, so that the earlier version can return to the data
   * from before it.
   */
  reopenUpdate(service: string, mark: Mark, deployment: string): Promise<void>;
  /** Makes every write to the replicated volumes durable on this node. Does nothing unless this node holds them. */
  sync(service: string): Promise<void>;
  /** Like `sync`, and also sends the writes to the standbys. Returns false if a complete standby still lacks them. */
  replicate(service: string): Promise<boolean>;
  /** Throws unless the volumes of the service `from` can get the name `to` now. */
  checkRenaming(from: string, to: string): Promise<void>;
  /** Returns the transaction, with full keys, that renames the volumes of a stopped service. */
  renamingOf(from: string, to: string, signal: AbortSignal): Promise<Transaction>;
  /** The name of this node's volumes of a global service, which need not exist yet. */
  ownSetOf(service: string): string;
  /** Returns the state of all existing volumes, by service. */
  states(): ReadonlyMap<string, VolumeState>;
  /** Replaces all plans. Volumes without a plan stay where they are. */
  follow(plans: ReadonlyMap<string, VolumePlan>): void;
  /**
   * Sets the listener that renews the plans. The listener runs before a move, and before this feature acts on a changed
   * record.
   */
  onChange(listener: () => void): void;
  /** The only node that may run the service. Undefined until its volumes have been created. */
  holderOf(service: string): HolderState | undefined;
  /** Whether the holder reports files that the service has saved beside a mounted file. False without a response. */
  hasFilesBeside(service: string): Promise<boolean>;
  /** Returns why no standby would take over if the holder failed now, or null if one would. */
  whyNoFailover(service: string): Promise<string | null>;
  /**
   * Returns a folder to read on the holder: a local volume, or a volume in a snapshot. The folder is kept until it is
   * released.
   */
  holdFolder(service: string, name: string, snapshot: string | undefined): HeldFolder;
  /** Where a volume is on this node, which must be its holder. */
  folderOf(service: string, name: string): Promise<string>;
  /**
   * Prepares a service's volumes on this node, and returns their paths or what to wait for. Call this while the service
   * is not running, and start it at once. Throws if the data is not here.
   */
  attach(service: string, volumes: VolumePlan['volumes']): Promise<AttachedVolumes | Wait>;
  /**
   * Ends the fence of a service's volumes on this node, which would stop any version of the service. Call this before
   * a version without volumes starts. Returns what to wait for, if anything.
   */
  detach(service: string): Promise<Wait | undefined>;
}
