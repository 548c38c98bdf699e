/** Creates the store at the first write, starts this node's engine, and passes the key among the trusted members. */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { FeatureStore } from '#agent/platform/store.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { ensureDirectory, readWholeFile, replaceFile } from '#core/node/disk.ts';
import { agentEnvironment } from './agent-environment.ts';
import { errors } from './engine/errors.ts';
import { StorageNode, type Unlocked } from './engine/storage-node.ts';
import { KEY_BYTES, StoreKey } from './engine/store-key.ts';
import { LocalDisk } from './local-disk.ts';
import { KEY_RECORD } from './usage.ts';

const KEY_TIMEOUT_MS = 5_000;

interface Running {
  readonly id: string;
  readonly node: Promise<StorageNode>;
  stop(): Promise<void>;
}

export class Lifecycle {
  /** Set while the engine runs. */
  node: StorageNode | undefined;
  readonly #platform: Platform;
  readonly #record: FeatureStore<string>;
  #running: Running | undefined;
  #creating: Promise<void> | undefined;

  constructor(platform: Platform) {
    this.#platform = platform;
    this.#record = platform.store.at(KEY_RECORD, z.string().regex(/^[0-9a-f]{16}$/));
  }

  /** Undefined until the mesh's first write. Each store has its own folder, so a node that joins another mesh mixes nothing up. */
  async start(): Promise<StorageNode | undefined> {
    const id = this.#record.local.get('')?.value;
    if (id !== this.#running?.id) {
      const stopping = this.stop();
      if (id !== undefined && !this.#platform.signal.aborted) this.#running = this.#run(id);
      await stopping;
    }
    return this.#running?.node;
  }

  /** For a call from another node, which may know of the store before this one does. */
  async serving(): Promise<StorageNode> {
    const node = (await this.start()) ?? (await this.#record.get('').then(() => this.start()));
    if (node === undefined) throw new Fault(errors['RN-OBJECT-001'], 'nothing has been stored in this mesh');
    return node;
  }

  /** Up to date with the reachable nodes. Undefined until the mesh's first write. */
  async open(): Promise<Unlocked | undefined> {
    const node = await this.start();
    if (node === undefined) return undefined;
    const unlocked = node.unlocked ?? (await this.fetchKey(node));
    if (unlocked === undefined) throw this.#locked();
    await node.replicator.catchUp();
    return unlocked;
  }

  async openForWriting(): Promise<Unlocked> {
    await this.#creating;
    const unlocked = await this.open();
    if (unlocked !== undefined) return unlocked;
    await (this.#creating ??= this.#create().finally(() => (this.#creating = undefined)));
    return this.openForWriting();
  }

  async fetchKey(node: StorageNode): Promise<Unlocked | undefined> {
    const { members, rpc } = this.#platform;
    const id = this.#running?.id ?? '';
    for (const { aid } of members.online().filter(({ self, access }) => !self && access?.rights.work === true)) {
      const secret = await rpc.call(aid, 'objects.share-key', { id }, { timeoutMs: KEY_TIMEOUT_MS }).catch(ignoreFault);
      if (typeof secret === 'string' && new StoreKey(Buffer.from(secret, 'hex')).id === id) return this.importKey(secret);
    }
    return node.unlocked;
  }

  async importKey(secret: string): Promise<Unlocked> {
    const node = await this.serving();
    const key = new StoreKey(Buffer.from(secret, 'hex'));
    if (key.id !== this.#running?.id) throw new Fault(errors['RN-OBJECT-008'], "this is not the key of this mesh's store");
    this.#saveKey(key);
    return node.unlock(key);
  }

  shareKey(id: string, caller: string): string | null {
    const isAllowed = id === this.#record.local.get('')?.value && this.#platform.members.find(caller).access?.rights.work === true;
    const key = isAllowed ? this.#readKey(id) : undefined;
    return key === undefined ? null : Buffer.from(key.secret).toString('hex');
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = this.node = undefined;
    await running?.stop();
  }

  async #create(): Promise<void> {
    const { members, rpc, node, directory } = this.#platform;
    if (node.status().mesh === null)
      throw new Fault('RN-MESH-005', 'this node belongs to no mesh', { next: 'Run `robonet init`; a mesh of one node is enough.' });
    if (members.list().find(({ self }) => self)?.access?.rights.work !== true) throw this.#locked();
    if ((await this.#record.get('')) !== undefined) return;
    const key = new StoreKey(randomBytes(KEY_BYTES));
    this.#saveKey(key);
    const { succeeded } = await this.#record.put('', key.id, { ifRevision: 0 });
    if (!succeeded) rmSync(join(directory, key.id), { recursive: true, force: true });
    // The key must be as durable as the first write.
    const others = members.online().filter(({ self }) => !self);
    await Promise.all(others.map(({ aid }) => rpc.call(aid, 'objects.join', {}).catch(ignoreFault)));
  }

  #run(id: string): Running {
    const stopped = new AbortController();
    const opening = LocalDisk.open(join(this.#platform.directory, id));
    const running: Running = {
      id,
      node: opening.then(async (disk) => {
        const node = new StorageNode(agentEnvironment(this.#platform, disk, stopped.signal));
        await node.start(this.#readKey(id));
        return (this.node = node);
      }),
      stop: async () => {
        await Promise.allSettled([running.node]);
        stopped.abort();
        await opening.then((disk) => disk.close()).catch(() => undefined); // it did not open
      },
    };
    // The next use tries again.
    running.node.catch(() => (this.#running === running ? this.stop() : undefined));
    return running;
  }

  #readKey(id: string): StoreKey | undefined {
    const secret = readWholeFile(join(this.#platform.directory, id, 'key'), KEY_BYTES);
    const key = secret === undefined ? undefined : new StoreKey(secret);
    return key?.id === id ? key : undefined;
  }

  #saveKey({ id, secret }: StoreKey): void {
    ensureDirectory(join(this.#platform.directory, id));
    replaceFile(join(this.#platform.directory, id, 'key'), secret);
  }

  #locked(): Fault {
    const self = this.#platform.members.list().find((member) => member.self);
    const name = self?.name ?? 'this node';
    if (self?.access?.rights.work !== true)
      return new Fault(errors['RN-OBJECT-004'], `${name} holds only encrypted data: ${self?.access?.remedy ?? 'it may not start work'}`);
    return new Fault(errors['RN-OBJECT-004'], `${name} does not have the store's key, and no reachable node has it`, {
      next: 'Start a node that has it, or run `robonet store key --import FILE` with the recovery key.',
    });
  }
}

function ignoreFault(error: unknown): undefined {
  if (!isFault(error)) throw error;
}
