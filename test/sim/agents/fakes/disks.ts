/** The `DISKS` and `POOL_COPY` ports. A file system is a folder of the machine, and a mount is a link to it. */
import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { POOL } from '#agent/features/deploy/volumes/disk/calls.ts';
import type { PoolCopy, PoolDamage } from '#agent/features/deploy/volumes/disk/pool-copy.ts';
import type { Device } from '#agent/features/maintenance/disks/public/schemas.ts';
import type { Disks } from '#agent/features/maintenance/disks/port.ts';
import { badFilesOf, isBad, mapFiles } from './bad-blocks.ts';
import type { FakeHost } from './host.ts';
import type { FakeVolumeDisk } from './volume-disk.ts';

const BYTES = 2 ** 40;

interface FileSystem {
  readonly type: string;
  readonly uuid: string;
  readonly label: string;
  mountPoint?: string;
}

export class FakeDisks {
  /** By device. Null is a blank disk. */
  readonly contents = new Map<string, FileSystem | null>();
  folderBytes = 1e6;
  hasUnreadableImage = false;
  readonly #claims = new Map<string, string>();
  readonly #host: FakeHost & { readonly root: string };
  readonly #volumes: FakeVolumeDisk;
  #formats = 0;

  constructor(host: FakeHost & { readonly root: string }, volumes: FakeVolumeDisk) {
    this.#host = host;
    this.#volumes = volumes;
  }

  /** By default a new, blank one. */
  plugIn(device = `/dev/sd${String.fromCharCode(97 + this.contents.size)}`): string {
    if (!this.contents.has(device)) this.contents.set(device, null);
    mkdirSync(this.#real('/dev/disk/by-id'), { recursive: true });
    symlinkSync(`../../${basename(device)}`, this.#link(device));
    return device;
  }

  /** While the machine is off. */
  unplug(device: string): void {
    rmSync(this.#link(device));
  }

  connect(): Disks {
    const { medium, logs } = this.#volumes;
    const call = (name, typicalMs, effect) => this.#host.call(`disks.${name}`, typicalMs, effect);
    const empty = (folder: string): void => {
      this.#mirror('/nothing', folder);
      medium.folders.delete(`${folder}/pool`);
      for (const path of logs.keys()) if (path.startsWith(`${folder}/`)) logs.delete(path);
      this.#claims.delete(folder);
    };
    return {
      describe: (devices) => call('describe', 50, () => devices.map((device) => this.#describe(device))),
      format: (device, id, label = 'robonet') =>
        call('format', 500, () => {
          if (this.#describe(device).id !== id) throw new Error(`${device} is not what was confirmed`);
          if (this.#describe(device).contents[0]?.mountedAt != null) throw new Error('Device or resource busy');
          this.#formats += 1;
          const uuid = `${String(this.#formats).padStart(8, '0')}-0000-4000-8000-000000000000`;
          this.contents.set(device, { type: label === 'robonet' ? 'btrfs' : 'ext4', uuid, label });
        }),
      mount: (path, device) =>
        call('mount', 100, () => {
          rmSync(this.#real(path), { force: true, recursive: true });
          if (device === null) return;
          const found = this.contents.get(device)!;
          for (const folder of ['/mnt', `/var/disks/${found.uuid}/robonet`])
            mkdirSync(this.#real(folder), { recursive: true });
          symlinkSync(`../var/disks/${found.uuid}`, this.#real(path));
          found.mountPoint = path;
        }),
      mayMoveImages: () => call('mayMoveImages', 100, () => true),
      size: (folders) => call('size', 100, () => folders.length * this.folderBytes),
      claim: (folder, move) =>
        call('claim', 50, () => {
          if (this.#claims.get(folder) === move) return;
          this.#mirror(folder, `/earlier-${move}`);
          empty(folder);
          medium.folders.add(folder);
          this.#claims.set(folder, move);
        }),
      completeClaim: (folder) => call('completeClaim', 20, () => void this.#claims.delete(folder)),
      discard: (folder, move) =>
        call('discard', 100, () => {
          if (this.#claims.get(folder) === move) empty(folder);
        }),
      copy: ({ kind, from, to }) =>
        call('copy', 300, () => {
          medium.requirePresent();
          const local = [...medium.below(`${from}/local`).values()];
          if (kind === 'images' ? this.hasUnreadableImage : local.some((tree) => badFilesOf(tree).length > 0))
            return 'unreadable';
          this.#mirror(`${from}/local`, `${to}/local`);
          for (const path of logs.keys()) if (path.startsWith(`${to}/`)) logs.delete(path);
          for (const [path, bytes] of logs)
            if (path.startsWith(`${from}/`)) logs.set(join(to, basename(path)), Buffer.from(bytes));
          return 'copied';
        }),
      remove: (folder) => call('remove', 100, () => empty(folder)),
    };
  }

  poolCopy(): PoolCopy {
    const { medium } = this.#volumes;
    return {
      copy: (folder, { isFinal, soleCopies }) =>
        medium.read('copyPool', 700, () => {
          medium.requireWritable(POOL);
          medium.folders.add(`${folder}/pool`);
          this.#mirror(
            POOL,
            `${folder}/pool`,
            (path) => (isFinal && !path.includes('/whole-')) || path.includes('/snapshots/'),
          );
          if (isFinal && medium.nested.size > 0) throw new Error('it contains a subvolume');
          const damage = this.#leaveDamage(`${folder}/pool`, soleCopies);
          if (isFinal && damage.some(({ kind }) => kind === 'unreadable')) medium.failRead();
          return damage;
        }),
      end: () => medium.read('endCopyPool', 50, () => undefined),
    };
  }

  #leaveDamage(pool: string, soleCopies: readonly string[]): PoolDamage[] {
    const { medium } = this.#volumes;
    const damage: PoolDamage[] = [];
    for (const [path, tree] of medium.below(POOL)) {
      if (badFilesOf(tree).length === 0 || path.includes('/whole-')) continue;
      const [copy] = path.split('/');
      const name = basename(path);
      const isSalvaged = soleCopies.includes(copy) || name.endsWith('-unreplicated');
      const ofSnapshot = isSalvaged ? 'salvaged' : 'left-out';
      const kind = tree.uuid === undefined ? 'unreadable' : ofSnapshot;
      const salvaged = mapFiles(tree, (file, text) => (isBad(text) ? [`${file}.unreadable`, ''] : [file, text]));
      medium.set(`${pool}/${path}`, kind === 'salvaged' ? { ...salvaged, uuid: `salvaged-${tree.uuid}` } : undefined);
      damage.push({ kind, copy, name });
    }
    medium.sync();
    return damage;
  }

  #mirror(from: string, to: string, isWanted = (_path: string) => true): void {
    const { medium } = this.#volumes;
    for (const path of medium.below(to).keys()) medium.set(`${to}/${path}`, undefined);
    for (const [path, tree] of medium.below(from)) if (isWanted(path)) medium.set(`${to}/${path}`, tree);
    medium.sync();
  }

  #describe(device: string): Device {
    const found = this.contents.get(device);
    const disk = {
      device,
      id: found?.uuid.slice(0, 8) ?? 'blank',
      name: `Drive ${device.at(-1)} (1 TiB)`,
      bytes: BYTES,
    };
    if (!found) return { ...disk, contents: [] };
    const { mountPoint, ...rest } = found;
    const isMounted = mountPoint !== undefined && existsSync(this.#real(mountPoint));
    return { ...disk, contents: [{ device, bytes: BYTES, ...rest, mountedAt: isMounted ? mountPoint : null }] };
  }

  #link(device: string): string {
    return this.#real(`/dev/disk/by-id/usb-${basename(device)}`);
  }

  #real(path: string): string {
    return join(this.#host.root, path);
  }
}
