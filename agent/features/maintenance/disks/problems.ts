/** What `status` reports about this node's disks. */
import { statfsSync } from 'node:fs';
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { describeDisk } from '#agent/platform/state/data-disk.ts';
import type { Device, Progress, UseRequest } from './public/schemas.ts';
import { describeMove } from './describe.ts';
import { DATA_LABEL } from './port.ts';
import { describeContents, isMounted, requestFor, usableOn } from './public/use-disk.ts';

/**
 * The factor by which an unused disk must exceed the present file system to be offered. A disk is somewhat larger than
 * a file system of the same nominal size.
 */
const LARGER = 1.2;

export function problemsOf(platform: Platform, devices: readonly Device[], move: Progress | null): readonly Problem[] {
  const { dataDisk, members } = platform;
  const { kind } = dataDisk.status();
  const isOwn = ({ contents }: Device): boolean => contents.some(({ uuid }) => uuid === dataDisk.choice?.device?.uuid);
  const unused = devices
    .filter((disk) => !isMounted(disk) && !isOwn(disk) && disk.isForBackups !== true)
    .sort((a, b) => b.bytes - a.bytes);
  const moves = move === null ? [] : [moving(members.self().name, move)];
  // A disk that the owner mounts has no recorded UUID, so a disk that needs erasing could be the missing disk.
  const isSpare = (disk: Device): boolean =>
    dataDisk.choice?.device !== undefined || disk.contents.length === 0 || usableOn(disk) !== undefined;
  if (kind === 'missing' || kind === 'unknown') return [missing(platform, unused.find(isSpare), move), ...moves];
  return move === null ? unused.flatMap((disk) => offer(platform, disk)) : moves;
}

function use(node: string, input: UseRequest): Remedy {
  const flags = [...(input.erase === undefined ? [] : ['--erase']), ...(input.replace ? ['--replace'] : [])];
  const words = ['store disk', input.disk === 'system' ? '--system' : input.disk, ...flags, '--on', node].join(' ');
  return remedy(
    flags.length > 0 ? 'discards' : 'repairs',
    words,
    ['approvals.request', { name: 'disks.use', input, nodes: [node] }],
    { role: 'admin-key' },
  );
}

function control(node: string, action: 'resume' | 'cancel'): Remedy {
  const request = { name: 'disks.control', input: { action }, nodes: [node] };
  const effect = action === 'resume' ? 'repairs' : 'dismisses';
  return remedy(effect, `store disk --${action} --on ${node}`, ['approvals.request', request], { role: 'admin-key' });
}

function missing({ dataDisk, members }: Platform, spare: Device | undefined, move: Progress | null): Problem {
  const { name, aid } = members.self();
  const problem = {
    code: 'DATA_DISK_MISSING',
    severity: 'critical',
    explains: [fact('disk', aid), fact('mounted', aid)],
  } as const;
  if (dataDisk.choice === undefined)
    return {
      ...problem,
      text: 'the record of its data disk is lost',
      ...inTerminal(
        'Run `sudo robonet store disk` there with the disk or folder that you chose before, or with `--system --replace` if there was none.',
      ),
    };
  const text = `${describeDisk(dataDisk.choice)} is missing`;
  if (move?.failure === null) return { ...problem, text, next: 'Wait until the node has changed to its new disk.' };
  const replacement =
    spare === undefined
      ? advise`plug in a new disk, or go on with the system disk: ${use(name, { disk: 'system', replace: true })}`
      : advise`go on with the disk ${spare.name}, which has ${describeContents(spare)}: ${use(name, requestFor(spare, true))}`;
  const connect = dataDisk.choice?.device === undefined ? 'Connect and mount it' : 'Connect it';
  return { ...problem, text, ...advise`${connect}. If it is gone for good, ${replacement}.` };
}

function moving(node: string, move: Progress): Problem {
  const problem = { code: 'DATA_DISK_MOVING', text: describeMove(move) };
  if (move.failure === null)
    return {
      ...problem,
      severity: move.step === 'switching' ? 'warning' : 'notice',
      next: 'Leave both disks connected.',
    };
  const advice =
    move.step === 'cleaning'
      ? { next: 'Check both disks. The node keeps trying.' }
      : advise`Remove the cause and run ${control(node, 'resume')}, or stay on the present disk with ${control(node, 'cancel')}.`;
  return { ...problem, severity: 'warning', ...advice };
}

function offer(platform: Platform, disk: Device): readonly Problem[] {
  const code = 'DISK_UNUSED';
  const { choice } = platform.dataDisk;
  const { name } = platform.members.self();
  const risk = `${name} ${disk.name}`;
  if (acceptedRisks(platform, code).includes(risk)) return [];
  const hasVolumes = (disk.abandoned ?? []).length > 0;
  // Its volumes can be found only once it is mounted.
  const wasDataDisk = !hasVolumes && disk.contents.some(({ label }) => label === DATA_LABEL);
  const earlierVolumes = wasDataDisk ? '; it may hold the volumes of an earlier installation' : '';
  const move = wasDataDisk ? "To find them, move this node's data" : "Move this node's data";
  const step = hasVolumes ? 'If you miss that data, move back' : move;
  const present = choice && !hasVolumes ? statfsSync(choice.path) : undefined;
  if (present !== undefined && disk.bytes < present.blocks * present.bsize * LARGER) return [];
  return [
    {
      code,
      severity: 'notice',
      subject: disk.device,
      risks: [risk],
      text: `the disk ${disk.name} is not in use, and has ${describeContents(disk)}${earlierVolumes}`,
      ...advise`${step} to it with ${use(name, requestFor(disk, false))}, or leave it with ${acceptance(code)}.`,
    },
  ];
}
