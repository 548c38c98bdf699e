/** The disks feature inside the running agent. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { DATA_DISK_SKILL, describeDisk } from '#agent/platform/state/data-disk.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { SECOND } from '#core/time/time.ts';
import type { NodeDisks, UseRequest } from './public/schemas.ts';
import { describeMove } from './describe.ts';
import { Losses } from './losses.ts';
import { BACKUP_LABEL, type Mounted, Mounts } from './mounts.ts';
import { Mover } from './mover.ts';
import { checkBeforeErasing, planMove, volumesOf } from './plan.ts';
import { DISKS } from './port.ts';
import { problemsOf } from './problems.ts';
import { describePreparation, describeUse, findDisk, refusal, usableOn, mountPointOf } from './public/use-disk.ts';

const WATCH_MS = 5 * SECOND;
const LIST_VALID_MS = 30 * SECOND;
const PROGRESS_MS = 200;

declare module '#agent/platform/contract/contract.ts' {
  interface Provided {
    disks: { readonly mover: Mover; nameOf(folder: string): string | undefined };
  }
}

export function start(platform: Platform): Service<'disks'> {
  const { api, dataDisk, machine, members, rpc, workloads } = platform;
  const mounts = new Mounts(platform);
  const losses = new Losses(platform);
  const mover = new Mover(platform, mounts, losses);
  platform.loop('continuing a move to another disk', { every: WATCH_MS, startNow: true }, () => mover.adopt());
  platform.loop('replacing the stored files of a failing disk', { every: WATCH_MS, ...LONG_ROUNDS }, async () => {
    if (dataDisk.move === null) await losses.scrubIfRequested();
  });
  let hasLooked = false;
  platform.loop('mounting the data disk', { every: WATCH_MS, startNow: true }, async () => {
    const disk = dataDisk.choice && (dataDisk.choice.device?.uuid.slice(0, 8) ?? 'mounted');
    platform.announce({ skills: disk ? [DATA_DISK_SKILL + disk] : [] });
    await mounts.refresh().finally(() => {
      hasLooked = true;
    });
    if (mounts.failure !== undefined) throw new Error(mounts.failure);
    // Tasks and the owner also use Podman.
    if (dataDisk.move === null && dataDisk.status().kind === 'present')
      await workloads.imageStorage.use(() => Promise.resolve());
  });

  const report = async (ageMsMax: number): Promise<NodeDisks> => {
    await mounts.refresh(ageMsMax);
    const status = await api.call('objects.disk', {});
    const { choice } = dataDisk;
    return {
      ...status,
      node: members.self().name,
      place: describeDisk(choice),
      uuid: choice?.device?.uuid ?? null,
      hasImages: choice === null || choice?.hasImages === true,
      services: [...(await volumesOf(platform)).heldServices()],
      move: mover.progress(),
      disks: mounts.devices,
      losses: losses.list(),
    };
  };
  const prepare = async (before: NodeDisks, { disk: device, erase }: UseRequest, label?: string): Promise<Mounted> => {
    describePreparation(before, device, erase);
    if (erase !== undefined) await machine.use(DISKS).format(device, erase, label);
    const disk = findDisk(erase === undefined ? before : await report(0), device);
    const usable = usableOn(disk);
    if (usable?.uuid == null) throw refusal(`${device} did not keep its new file system`, 'Use another disk.');
    const { uuid } = usable;
    if (mounts.withUuid(uuid).length > 1)
      throw refusal(
        `${device} is a clone of another disk that is plugged in`,
        advise`Unplug that one. ${inTerminal('Or add --erase.')}`,
      );
    const target = { path: mountPointOf(uuid), device: { uuid, name: disk.name } };
    await machine.use(DISKS).mount(target.path, usable.device);
    return target;
  };
  const use = async (request: UseRequest): Promise<void> => {
    const { disk: device, erase, replace } = request;
    const before = await report(0);
    describeUse(before, request);
    if (device === 'system') return mover.begin({ path: null, replace });
    if (erase !== undefined) await checkBeforeErasing(platform, findDisk(before, device), replace);
    const target = await prepare(before, request);
    try {
      await mover.begin({ path: target.path, replace }, target.device);
    } catch (error) {
      await mounts.release(target);
      throw error;
    }
  };

  return {
    api: {
      async *'objects.move'(request, { signal }) {
        await mover.begin(request);
        const { bytes = 0, to } = dataDisk.move ?? {};
        for (let move = mover.progress(); move !== null; move = mover.progress()) {
          if (move.failure !== null) throw refusal(describeMove(move), 'Remove the cause, and run the command again.');
          yield { copiedBytes: move.copiedBytes };
          await systemClock.sleep(PROGRESS_MS, { signal });
        }
        if (dataDisk.choice?.id !== to?.id) throw refusal('the move was cancelled', 'Run the command again.');
        yield { copiedBytes: bytes };
      },
      'disks.list': ({ node }, { signal }) =>
        node === undefined ? report(LIST_VALID_MS) : rpc.call(node, 'disks.report', {}, { signal }),
      'disks.plan': async (request) => {
        const { from, to, bytes, isWritable } = await planMove(platform, request);
        return { from, to, bytes, isWritable };
      },
    },
    rpc: { 'disks.report': () => report(LIST_VALID_MS) },
    highRiskCommands: {
      'disks.use': (request) => use(request).then(() => 'the move has begun'),
      'disks.mount': async (request) => {
        await mounts.keep(await prepare(await report(0), request, BACKUP_LABEL));
        return 'mounted';
      },
      'disks.control': async ({ action }) => {
        await (action === 'resume' ? mover.resume() : mover.cancel());
        return action === 'resume' ? 'resumed' : 'cancelled';
      },
    },
    provides: {
      mover,
      nameOf: (folder) => mounts.nameOf(folder),
    },
    problems: () => [
      ...(hasLooked ? problemsOf(platform, mounts.devices, mover.progress()) : []),
      ...losses.problems(),
    ],
  };
}
