/** Offers the volumes that an earlier installation has left on a disk, and copies them into the mesh. */
import { Mutex } from 'async-mutex';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import * as z from 'zod';
import { lossesOf } from '../model/describe.ts';
import { notFound, refused } from '../public/errors.ts';
import type { Problem } from '#agent/platform/feature.ts';
import type { StateFile } from '#agent/platform/state/state-file.ts';
import type { FoundVolumes } from '../public/schemas.ts';
import { hasLostVolume } from '../sets/contents.ts';
import { importVolumes } from './imports.ts';
import type { LocalVolumes } from './local-volumes.ts';
import { describeOldFolder, findOldFolders } from '../storage/old-folders.ts';
import { isOnline, memberOf, nameOf, type Parts } from '../sets/parts.ts';
import { folderNameOf, isEmpty, KEYS, serviceName, volumeName } from '../public/records.ts';
import { EARLIER_POOL } from '../disk/calls.ts';
import { Copy } from '../storage/copy.ts';

const VOLUME_PATH = /\/([^/]+)\.([0-9a-f]{12})\/(?:live-\d+\/|snapshots\/[^/]+\/)?([^/]+)$/;

interface OldVolume {
  readonly service: string;
  readonly id: string;
  readonly name: string;
  readonly path: string;
  readonly isLocal: boolean;
}

export class Recovery {
  readonly #parts: Parts;
  readonly #local: LocalVolumes;
  /** The file that lists the folders which were recovered, and so are no longer offered. */
  readonly #recovered: StateFile;
  readonly #mount = new Mutex();
  #offered: readonly string[] = [];

  constructor(parts: Parts, local: LocalVolumes) {
    this.#parts = parts;
    this.#local = local;
    this.#recovered = parts.platform.state.file({ name: 'recovered.json', isCache: true });
  }

  async scan(): Promise<void> {
    const folders = await findOldFolders(this.#parts.platform);
    this.#offered = folders.filter((folder) => !this.#recoveredFolders().includes(folder));
  }

  problems(): readonly Problem[] {
    const on = this.#parts.platform.members.self().name;
    const recover = remedy('repairs', `volume recover --on ${on}`, ['volumes.recover', { on }], { role: 'admin-key' });
    return this.#offered.map((folder) => ({
      code: 'VOLUME_FOUND',
      severity: 'warning',
      subject: folder,
      text: describeOldFolder(this.#parts.platform, folder),
      ...advise`Run ${recover}. ${inTerminal('With --dry-run, it only lists them.')}`,
    }));
  }

  /**
   * Recovers the volumes that the mesh lacks from this node's old folders, or those of the `named` service. A named
   * service's present volumes are replaced, and kept as a snapshot.
   */
  async recover(named: string | undefined, dryRun: boolean): Promise<readonly FoundVolumes[]> {
    const { platform, sets } = this.#parts;
    await sets.list('', { limit: 1 });
    const folders = await findOldFolders(platform);
    const found: FoundVolumes[] = [];
    for (const folder of folders) {
      await this.#mount.runExclusive(async () => {
        try {
          found.push(...(await this.#recoverFolder(folder, named, dryRun, found)));
        } finally {
          await this.#parts.pool.disk.mountEarlier(null);
        }
      });
    }
    if (folders.length === 0 || (named !== undefined && found.length === 0))
      throw notFound(
        `${platform.members.self().name} has no volumes of ${named ?? 'an earlier installation'} to recover`,
        inTerminal('Mount the old data disk, and name its node with --on.'),
      );
    if (!dryRun && named === undefined) this.#recovered.writeJson(folders);
    await this.scan();
    return found;
  }

  async #recoverFolder(
    folder: string,
    named: string | undefined,
    dryRun: boolean,
    newer: readonly FoundVolumes[],
  ): Promise<readonly FoundVolumes[]> {
    const { disk } = this.#parts.pool;
    await disk.mountEarlier(folder);
    const listed = parseVolumes(await disk.listEarlier(folder));
    const kept = listed.filter(({ id }) => this.#parts.platform.store.local.get(KEYS.removed + id) === undefined);
    const found: FoundVolumes[] = [];
    for (const [service, volumes] of Map.groupBy(kept, (volume) => volume.service)) {
      if (named !== undefined && named !== service) continue;
      const used = newer.find((each) => each.service === service && each.skipped === null);
      const isWanted = named !== undefined || (await this.#isOnlyCopy(service, volumes));
      const skipped = used === undefined ? this.#whySkipped(service, isWanted) : `${used.folder} is newer`;
      if (skipped === null && !dryRun) {
        await this.#import(service, await this.#withLoggedChanges(folder, volumes));
        await this.#withdrawLosses(service, folder);
      }
      found.push({ service, volumes: volumes.map(({ name }) => name), folder, skipped });
    }
    return found;
  }

  /**
   * Replays the logs of the old copies, and returns their volumes. A standby's newest changes are in its log, which
   * stays because the agent's systemd unit may not delete it from another disk.
   */
  async #withLoggedChanges(folder: string, volumes: readonly OldVolume[]): Promise<readonly OldVolume[]> {
    const { disk } = this.#parts.pool;
    const pool = { disk, mounts: 0, folder: () => folder, open: () => Promise.resolve() };
    const copies = volumes.filter(({ isLocal }) => !isLocal).map(({ service, id }) => folderNameOf(service, { id }));
    for (const name of new Set(copies)) await new Copy(pool, name, undefined, EARLIER_POOL).replayLog();
    return parseVolumes(await disk.listEarlier(folder)).filter(({ id }) => volumes.some((each) => each.id === id));
  }

  /** Whether this node has lost these volumes, as with a replaced disk, and no standby has them. */
  async #isOnlyCopy(service: string, volumes: readonly OldVolume[]): Promise<boolean> {
    const sides = this.#local.find(service);
    if (sides?.holder === undefined || sides.set.record.standbys.length > 0) return false;
    return volumes.every(({ id }) => id === sides.set.id) && hasLostVolume(sides.set);
  }

  #whySkipped(service: string, isNamed: boolean): string | null {
    const parts = this.#parts;
    const self = parts.platform.members.self();
    const record = parts.sets.local.get(service)?.value;
    if (record === undefined || isEmpty(record)) return null;
    const holder = nameOf(parts, record.holder);
    const replace = `to use the old ones, run \`robonet volume recover ${service} --on ${self.name}\``;
    if (memberOf(parts, record.holder) === undefined) {
      const standby = record.standbys.find((node) => memberOf(parts, node) !== undefined);
      return isNamed || standby === undefined
        ? null
        : `${nameOf(parts, standby)} has a copy, which may be newer; ${replace}`;
    }
    if (!isOnline(parts, record.holder))
      throw refused(
        `${holder} holds the volumes of ${service}, and is offline`,
        advise`Bring it back. ${inTerminal(`If it is the earlier installation, run \`robonet node forget ${holder}\`.`)}`,
      );
    if (!isNamed) return `${holder} holds volumes of that service; ${replace}`;
    if (record.holder === self.aid) return null;
    throw refused(
      `the volumes of ${service} are on ${holder}`,
      inTerminal(`Run \`robonet volume move ${service} --to ${self.name}\` first.`),
    );
  }

  async #import(service: string, volumes: readonly OldVolume[]): Promise<void> {
    const { platform, pool } = this.#parts;
    const archives = volumes.map(({ name, isLocal, path }) => ({ name, isLocal, open: () => pool.disk.pack(path) }));
    await importVolumes(this.#local, service, archives, true);
    platform.node.record({
      code: 'VOLUME_MOVED',
      severity: 'info',
      text: `the volumes of ${service} were recovered from an earlier installation`,
    });
  }

  /**
   * Withdraws the losses of the folder's node, whose changes are now recovered. Their report would keep offering this
   * copy, which is now outdated.
   */
  async #withdrawLosses(service: string, folder: string): Promise<void> {
    const { sets } = this.#parts;
    for (;;) {
      const entry = await sets.get(service);
      if (entry?.value.loss == null) return;
      const left = lossesOf(entry.value).filter(({ node }) => !folder.includes(`/${node.slice(-12)}/`));
      const value = { ...entry.value, loss: left.at(-1) ?? null, earlierLosses: left.slice(0, -1) };
      if ((await sets.put(service, value, { ifRevision: entry.revision })).succeeded) return;
    }
  }

  #recoveredFolders(): readonly string[] {
    return this.#recovered.readJson((json) => z.array(z.string()).parse(json)).value ?? [];
  }
}

function parseVolumes(paths: readonly string[]): readonly OldVolume[] {
  return paths
    .map((path) => {
      const [, service = '', id = '', name = ''] = VOLUME_PATH.exec(path) ?? [];
      return { service, id, name, path, isLocal: !path.startsWith(EARLIER_POOL) };
    })
    .filter(({ service, name }) => serviceName.safeParse(service).success && volumeName.safeParse(name).success);
}
