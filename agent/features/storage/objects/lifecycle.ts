/** Creates the store at the first write, and starts, restarts and moves this node's engine. */
import { randomBytes } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store/store.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { isUnconfirmed } from '#agent/platform/peers/newcomers.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { agentEnvironment } from './agent-environment.ts';
import { errors } from './public/errors.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';
import { StorageNode, type Unlocked } from './engine/storage-node.ts';
import { KEY_BYTES, StoreKey } from './public/store-key.ts';
import { storeMembers } from './layout.ts';
import { LocalDisk } from './local-disk.ts';
import { keyId, StoreKeys } from './store-keys.ts';
import { StoreLocation } from './store-location.ts';
import { KEY_RECORD } from './public/usage.ts';

export interface Engine {
  readonly node: StorageNode;
  readonly keys: StoreKeys;
  readonly disk: LocalDisk;
  /** When the engine started, on the monotonic clock. */
  readonly startedAt: number;
}

interface Running {
  readonly id: string;
  readonly engine: Promise<Engine>;
  stop(): Promise<void>;
}

export class Lifecycle {
  /** The running engine, or undefined while it is stopped. */
  engine: Engine | undefined;
  readonly location: StoreLocation;
  readonly #platform: Platform;
  readonly #record: FeatureStore<string>;
  readonly #onUnlock: (node: Unlocked) => void;
  #running: Running | undefined;
  /** Resolves when an engine may start: the previous one has closed its files, and no move is switching disks. */
  #ready: Promise<unknown> = Promise.resolve();
  #creating: Promise<void> | undefined;
  #createdId: string | undefined;

  /** `onUnlock` may be called more than once for a node. */
  constructor(platform: Platform, onUnlock: (node: Unlocked) => void) {
    this.#platform = platform;
    this.#record = platform.store.at(KEY_RECORD, keyId);
    this.#onUnlock = onUnlock;
    this.location = new StoreLocation(platform);
  }

  /** The id of the mesh's file store. Undefined until the mesh's first write. */
  get storeId(): string | undefined {
    return this.#record.local.get('')?.value;
  }

  /**
   * Starts the engine if necessary, and returns it. Undefined until the mesh's first write. Each store has its own
   * folder, so a node that joins another mesh mixes nothing up.
   */
  async start(): Promise<Engine | undefined> {
    const id = this.#isRemote ? undefined : this.storeId;
    if (id !== this.#running?.id) {
      void this.stop();
      if (id !== undefined && !this.#platform.signal.aborted) this.#running = this.#run(id);
    }
    return this.#running?.engine;
  }

  /** Like `start`, but leaves an unused gateway's engine stopped. Use it for background work. */
  async startIfNeeded(): Promise<Engine | undefined> {
    return this.#running === undefined && this.#isUnusedGateway() ? undefined : this.start();
  }

  /**
   * Returns the engine for a call from another node, which may know of the store before this one does. Throws if there
   * is no store.
   */
  async serving(): Promise<Engine> {
    const engine = (await this.start()) ?? (await this.#record.get('').then(() => this.start()));
    if (engine === undefined) throw new Fault(errors.storedFileNotFound, 'nothing has been stored in this mesh');
    return engine;
  }

  /**
   * Returns this node with its keys loaded; its index may be incomplete. Undefined until the mesh's first write. Throws
   * if it cannot get the keys.
   */
  async unlock(): Promise<Unlocked | undefined> {
    if (this.#isRemote) throw this.#locked();
    const engine = await this.start();
    if (engine === undefined) return undefined;
    // A node that has lost its rights may still have the key.
    if (this.#platform.members.self().access?.rights.work === false) throw this.#locked();
    if (engine.node.unlocked === undefined || engine.keys.missing().length > 0) await this.fetchKeys(engine);
    if (engine.node.unlocked === undefined || engine.keys.missing().length > 0) throw this.#locked();
    return engine.node.unlocked;
  }

  /**
   * Returns this node with a complete index that is up to date with the reachable nodes. Undefined until the mesh's
   * first write.
   */
  async open(): Promise<Unlocked | undefined> {
    const unlocked = await this.unlock();
    const { node } = (await this.start()) ?? {};
    if (unlocked === undefined || node === undefined) return undefined;
    if (node.unlocked !== unlocked) return this.open();
    if (!node.isComplete) {
      // The attempt under way may have begun before a peer was reachable.
      const attempts = node.rebuild().then(() => node.rebuild());
      await Promise.race([attempts, systemClock.sleep(LIMITS.rebuildWaitMs, { ref: false })]);
    }
    if (!node.isComplete)
      throw new Fault(
        errors.fileStoreIndexIncomplete,
        `${this.#platform.members.self().name} is rebuilding its index of the store`,
      );
    await node.replicator.refresh();
    return unlocked;
  }

  async openForWriting(): Promise<Unlocked> {
    await this.#creating;
    const unlocked = await this.open();
    if (unlocked !== undefined) return unlocked;
    this.#creating ??= this.#create().finally(() => {
      this.#creating = undefined;
    });
    await this.#creating;
    return this.openForWriting();
  }

  /** Fetches the missing keys from other nodes. `more` are the ids of keys that are about to be published. */
  async fetchKeys(engine: Engine, more: readonly string[] = []): Promise<void> {
    engine.keys.refresh();
    const hasFetched = await engine.keys.fetch([...engine.keys.missing(), ...more]);
    if (hasFetched || engine.node.unlocked === undefined) await this.#useKeys(engine);
  }

  /**
   * Verifies and saves keys that the owner supplies. The first secret is the store's first key, and the others are data
   * keys.
   */
  async importKeys(secrets: readonly string[]): Promise<void> {
    const engine = await this.serving();
    const keys = secrets.map((secret) => new StoreKey(Buffer.from(secret, 'hex')));
    const isOurs = ({ id }: StoreKey, index: number): boolean =>
      index === 0 ? id === engine.keys.id : engine.keys.published.includes(id);
    if (!keys.every(isOurs))
      throw new Fault(errors.fileStoreBackupUnusable, "this is not the key of this mesh's store");
    for (const key of keys) engine.keys.save(key);
    await this.#useKeys(engine);
  }

  shareKey(id: string, caller: string): string | null {
    const storeId = this.storeId;
    if (storeId === undefined || this.#platform.members.find(caller).access?.rights.work !== true) return null;
    const key = (this.engine?.keys ?? new StoreKeys(this.#platform, storeId)).ring?.get(id);
    return key === undefined ? null : Buffer.from(key.secret).toString('hex');
  }

  /** Restarts the engine if its disk or its index has gone, and does what is left of a rebuild or a move. */
  async maintain(): Promise<Engine | undefined> {
    if (this.#isRemote) return this.#erase();
    if (this.engine?.disk.isAttached() === false) await this.stop();
    const engine = await this.startIfNeeded();
    if (engine?.node.isComplete !== true) return engine;
    engine.disk.recovered();
    await engine.disk.restoreBallast();
    await this.location.emptyVacated(engine.disk.description);
    return engine;
  }

  /** Stops the engine and runs `work`. Requests wait until it has finished. */
  async whileStopped(work: () => Promise<void>): Promise<void> {
    const done = this.stop().then(work);
    this.#ready = Promise.allSettled([done]);
    await done;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.engine = undefined;
    this.#running = undefined;
    if (running !== undefined) this.#ready = Promise.allSettled([this.#ready, running.stop()]);
    await this.#ready;
  }

  get #isRemote(): boolean {
    return isRemote(this.#platform.members.self());
  }

  /** Deletes the keys, the index and the chunks of a node that has become a remote device. */
  async #erase(): Promise<undefined> {
    const id = this.storeId;
    if (id === undefined) return;
    await this.whileStopped(async () => {
      for (const folder of [join(this.#platform.directory, id), this.location.folderIfPresent(id)])
        if (folder !== undefined) await rm(folder, { recursive: true, force: true });
    });
  }

  #isUnusedGateway(): boolean {
    if (this.storeId === undefined) return false;
    const self = this.#platform.members.self();
    const isGateway = storeMembers(this.#platform).some((member) => member.id === self.aid && member.isGateway);
    // No node gives its index to an unconfirmed member. Once that member has earned the right, they call it.
    if (!isGateway && !isUnconfirmed(self)) return false;
    const folder = this.location.folderIfPresent(this.storeId);
    return folder !== undefined && !existsSync(folder);
  }

  async #useKeys({ node, keys }: Engine): Promise<void> {
    if (keys.ring !== undefined) this.#onUnlock(await node.unlock(keys.ring));
  }

  async #create(): Promise<void> {
    const { members, rpc, node, directory } = this.#platform;
    if (node.ownStatus().mesh === null)
      throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh', {
        next: inTerminal('Run `robonet init`; a mesh of one node is enough.'),
      });
    if (members.list().find(({ self }) => self)?.access?.rights.work !== true) throw this.#locked();
    if ((await this.#record.get('')) !== undefined) return;
    const key = new StoreKey(randomBytes(KEY_BYTES));
    // Throws if the data disk is missing.
    this.location.folder(key.id);
    new StoreKeys(this.#platform, key.id).save(key);
    this.#createdId = key.id;
    const { succeeded } = await this.#record.put('', key.id, { ifRevision: 0 });
    if (!succeeded) rmSync(join(directory, key.id), { recursive: true, force: true });
    await this.start();
    // The key must be as durable as the first write.
    const others = storeMembers(this.#platform).filter(
      ({ id, isUp, isGateway }) => id !== members.self().aid && isUp && !isGateway,
    );
    await Promise.all(others.map(({ id }) => rpc.call(id, 'objects.join', {}).catch(ignoreFault)));
  }

  #run(id: string): Running {
    const platform = this.#platform;
    const stopped = new AbortController();
    // The next use, or the next round of `maintain`, starts it again.
    const end = (): void => void (this.#running === running && this.stop());
    const opening = this.#ready.then(() => LocalDisk.open(platform.state, id, this.location.folder(id), end));
    const running: Running = {
      id,
      engine: opening.then(async (disk) => {
        const engine = {
          node: new StorageNode(agentEnvironment(platform, disk, stopped.signal)),
          keys: new StoreKeys(platform, id),
          disk,
        };
        await engine.node.start(engine.keys.ring, this.#createdId === id);
        if (this.#createdId === id) this.#createdId = undefined;
        if (engine.node.unlocked !== undefined) this.#onUnlock(engine.node.unlocked);
        const started = { ...engine, startedAt: platform.clock.now().mono };
        if (this.#running === running) this.engine = started;
        return started;
      }),
      stop: async () => {
        await Promise.allSettled([running.engine]);
        stopped.abort();
        await opening.then((disk) => disk.close()).catch(() => undefined); // it did not open
      },
    };
    running.engine.catch(end);
    return running;
  }

  #locked(): Fault {
    const self = this.#platform.members.list().find((member) => member.self);
    const name = self?.name ?? 'this node';
    if (isRemote(self))
      return new Fault(errors.fileStoreKeyMissing, `${name} is a remote device, and cannot use the store`, {
        next: 'Use a node at the main site.',
      });
    if (self?.access?.rights.work !== true)
      return new Fault(
        errors.fileStoreKeyMissing,
        `${name} holds only encrypted data: ${self?.access?.remedy ?? 'it may not start work'}`,
      );
    return new Fault(
      errors.fileStoreKeyMissing,
      `${name} does not have the store's key, and no reachable node has it`,
      {
        next: inTerminal('Start a node that has it, or run `robonet store key --import FILE` with the recovery key.'),
      },
    );
  }
}
