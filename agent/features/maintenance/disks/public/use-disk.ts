/**
 * Describes and checks the use of a disk. The command and the page use it for the confirmation, and the node repeats
 * the check.
 */
import { errors } from '#agent/features/storage/objects/public/errors.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { Device, NodeDisks, UseRequest } from './schemas.ts';

type Content = Device['contents'][number];

export const refusal = (text: string, next: Advice | string): Fault =>
  new Fault(errors.dataMoveRefused, text, { next });

export const mountPointOf = (uuid: string): string => `/mnt/robonet-${uuid.slice(0, 8)}`;

export const isMounted = ({ contents }: Device): boolean =>
  contents.some(({ mountedAt, isSpare }) => mountedAt !== null && isSpare !== true);

const isSystemDisk = ({ contents }: Device): boolean =>
  contents.some(({ mountedAt }) => /^\/(?:boot\b.*)?$/.test(mountedAt ?? ''));

export function roleOf(report: NodeDisks, disk: Device): 'data' | 'system' | 'mounted' | 'unused' {
  const isData = disk.contents.some(
    ({ uuid, mountedAt }) =>
      (uuid !== null && uuid === report.uuid) || (mountedAt !== null && mountedAt === report.path),
  );
  if (isData) return 'data';
  if (isSystemDisk(disk)) return 'system';
  return isMounted(disk) ? 'mounted' : 'unused';
}

/** Returns the disk's largest file system that keeps owners, links and sparse files, if it has one. */
export function usableOn({ contents }: Device): Content | undefined {
  const isUsable = ({ type, uuid }: Content): boolean =>
    ['ext4', 'xfs', 'btrfs'].includes(type ?? '') && /^[\da-f-]{36}$/.test(uuid ?? '');
  return contents.filter(isUsable).sort((a, b) => b.bytes - a.bytes)[0];
}

export function describeContents({ contents, abandoned }: Device): string {
  const describe = ({ type, label, bytes }: Content): string =>
    `${type ?? 'a partition'}${label === null ? '' : ` "${label}"`} of ${formatBytes(bytes)}`;
  return (contents.map(describe).join(', ') || 'no known file system') + describeHeld(abandoned);
}

function describeHeld(services: readonly string[] = []): string {
  return services.length === 0
    ? ''
    : ` (with volumes of ${services.join(', ')}, whose newest data may exist nowhere else)`;
}

/** The request for the usual case, which erases only a disk that cannot be used as it is. */
export function requestFor(disk: Device, replace: boolean): UseRequest {
  return { disk: disk.device, replace, ...(usableOn(disk) === undefined && { erase: disk.id }) };
}

export function findDisk({ node, disks }: NodeDisks, device: string): Device {
  const disk = disks.find((each) => each.device === device);
  if (disk !== undefined) return disk;
  throw refusal(
    `${node} has no disk ${device}`,
    inTerminal(`Name a whole disk from \`robonet store disk --on ${node}\`.`),
  );
}

/** Describes the move to a disk in words that complete "Would …". Throws if the node would refuse it. */
export function describeUse(report: NodeDisks, { disk: device, erase, replace }: UseRequest): string {
  const { node, problem, move } = report;
  if (move?.failure === null)
    throw refusal(
      `${node} is already moving its data`,
      advise`Wait. ${inTerminal(`Or run \`robonet store disk --cancel --on ${node}\`.`)}`,
    );
  // Without a recorded UUID, any disk that keeps its contents may be the missing disk.
  const mayBeMissingOne =
    erase === undefined &&
    device !== 'system' &&
    (report.uuid === null || roleOf(report, findDisk(report, device)) === 'data');
  if (problem !== null && !replace && !mayBeMissingOne)
    throw refusal(problem, advise`Connect it. ${inTerminal('If it is gone for good, add --replace.')}`);
  const effectOn = (place: string): string =>
    problem !== null && replace
      ? `let ${node} continue on ${place}, without its missing disk${describeHeld(report.services)}`
      : `move the data of ${node} to ${place}, which restarts its apps once`;
  if (device === 'system') return effectOn('its system disk');
  return `${describePreparation(report, device, erase)}, and ${effectOn('it')}`;
}

/**
 * Describes the formatting or mounting of a disk in words that complete "Would …". Throws if the node would refuse it.
 */
export function describePreparation(report: NodeDisks, device: string, erase: string | undefined): string {
  const { node, problem } = report;
  const disk = findDisk(report, device);
  const title = `the disk ${disk.name} at ${device}`;
  if (isSystemDisk(disk))
    throw refusal(`${title} holds the system`, advise`Choose another disk. ${inTerminal('Or use --system.')}`);
  if (erase === undefined) {
    if (usableOn(disk) !== undefined) return `keep the files on ${title}`;
    throw refusal(
      `${title} has ${describeContents(disk)}, and needs ext4, XFS or btrfs`,
      inTerminal('To format it, add --erase.'),
    );
  }
  if (problem === null && roleOf(report, disk) === 'data')
    throw refusal(`${title} holds the data of ${node}, so it is not erased`, 'Choose another disk.');
  if (isMounted(disk)) throw refusal(`${title} is mounted, so it is not erased`, 'Unmount it, or choose another disk.');
  if (erase !== disk.id) throw refusal(`${title} is not what was confirmed`, 'Look at the disk, and confirm again.');
  return `erase everything on ${title}, which has ${describeContents(disk)}`;
}
