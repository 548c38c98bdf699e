/** The problems of an app that was stopped for filling a disk, and of a disk that will be full soon. */
import type { Problem } from '#agent/platform/health/health.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { quoted } from '#agent/platform/workloads/container-arguments.ts';
import { type Advice, advise, inTerminal } from '#core/errors/advice.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { DiskForecast } from './disk-guard.ts';
import { floorOf } from './disk-rules.ts';
import type { DiskStop } from '../records/disk-stops.ts';
import type { Parts } from '../cluster/parts.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/**
 * Matches the path of a text log. Names with digits are excluded, because the write-ahead logs of databases have them,
 * as in 000003.log.
 */
const TEXT_LOG = /^(?:\w[\w.-]*\/)*[a-z][a-z_.-]*\.log$/i;

/**
 * Returns advice about the large file of a stopped app. Only a log gets a remedy that deletes it, because any other
 * file may be the app's data.
 */
function adviceForFile(name: string, { file }: DiskStop): Advice | string {
  if (file === undefined) return '';
  const { path, bytes } = file;
  const found = `${path} had ${formatBytes(bytes)}.`;
  if (file.volume === undefined) return `${found} `;
  const volume = `${name}/${file.volume}`;
  if (!TEXT_LOG.test(path))
    return advise`${found} It may be the app's data. ${inTerminal(`If it is not, delete it with \`robonet volume prune ${volume} --file=${quoted([path])}\`.`)} `;
  const deletion = remedy(
    'discards',
    `volume prune ${volume} --file ${path}`,
    ['volumes.delete-file', { volume, path }],
    { role: 'admin-key' },
  );
  return advise`${found} If you can do without it, run ${deletion}. The app then starts by itself if the disk has room. `;
}

export function diskStopProblem(
  { diskStops, records, volumes }: Parts,
  name: string,
  role: Remedy['role'],
): Problem | undefined {
  const stop = diskStops.of(name);
  if (stop === undefined) return undefined;
  const isApp = records.definitions.local.get(name)?.value.spec.containers !== undefined;
  const start =
    isApp && diskStops.isShared(name)
      ? remedy('repairs', `app start ${name}`, ['services.deploy', { name, target: { kind: 'start' } }], { role })
      : remedy('repairs', `service update ${name} --restart`, ['services.restart', { name }], { role });
  const pruning = volumes.space?.pruningAdvice(volumes.setOf(name)) ?? '';
  return {
    code: 'SERVICE_FILLS_DISK',
    severity: 'critical',
    text: `service ${name} was stopped, because ${stop.cause}`,
    ...advise`${adviceForFile(volumes.setOf(name), stop)}${pruning}Once it has room, you can start it with ${start}.`,
  };
}

export function forecastProblems(forecasts: readonly DiskForecast[]): readonly Problem[] {
  return forecasts.flatMap((forecast): Problem[] => {
    const { name, freeBytes, bytesPerDay, service } = forecast;
    const days = Math.ceil((freeBytes - floorOf(forecast)) / bytesPerDay);
    if (bytesPerDay <= 0 || days > LIMITS.diskWarningDays) return [];
    const when = days <= 1 ? 'within a day' : `in about ${String(days)} days`;
    const cause = service === undefined ? '' : `, and ${service} grows most`;
    const text = `${name} will be full ${when}: it loses ${formatBytes(bytesPerDay)} a day${cause}`;
    const list = remedy('reads', 'volume list', ['volumes.space', {}]);
    const advice = advise`Delete files on it, or use a larger disk. ${list} shows the growth of each volume.`;
    return [{ code: 'DISK_FILLING', severity: 'warning', subject: name, text, trustsClock: true, ...advice }];
  });
}
