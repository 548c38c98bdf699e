/** `backups.set-up`, with the rights of its caller. */
import { requestOf } from '#agent/features/cluster/operations/public/call-list.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { DAY } from '#core/time/time.ts';
import { scheduleOptions, scheduleSettings } from '../model/schemas.ts';
import { keepOfSchedule } from '../model/generations.ts';
import { DEFAULT_PERIODS } from '../model/history.ts';
import { ANY_NODE, secretOf } from '../model/keys.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { setUpCalls, type SetUpOrder } from '../public/set-up-kind.ts';
import type { Registry } from './registry.ts';
import { partsOf, UNDECIDED, withoutIncluded, withWords } from '../model/contents.ts';
import { includeOfSchedule } from '../public/migrations.ts';

type Method = Api['backups.set-up'];

type Options = Pick<ParsedInputOf<Method>, 'include' | 'parts' | 'excludes'>;

/** Returns what the schedule holds. A new one gets the defaults, unless the caller gives only `parts`. */
function choiceOf(given: Options, earlier: Options | null | undefined): Options {
  if (given.include === undefined && given.parts !== undefined) return {};
  const include = withWords(earlier == null ? [] : includeOfSchedule(earlier), given.include);
  if (include.includes(UNDECIDED)) return {};
  const excludes = given.excludes ?? earlier?.excludes;
  return { include, parts: partsOf(include), ...(excludes && { excludes: withoutIncluded(excludes, given.include) }) };
}

export async function setUp(
  { api, members }: Platform,
  registry: Registry,
  { credentials, recoveryKey, dryRun, ...given }: ParsedInputOf<Method>,
): Promise<OutputOf<Method>> {
  const { node, path, everyMs, systemDisk = false } = given;
  const known = (await api.call('backups.list', {})).find(
    (each) => each.path === path && (isRemoteAddress(path, true) || each.host === node),
  );
  const keep = given.keep ?? keepOfSchedule(everyMs, known?.schedule ?? undefined, known?.lastGood?.keep);
  const earlier = scheduleOptions.parse(known?.schedule ?? {});
  const { periods: earlierPeriods, timeOfDay: earlierTime, include: _include, ...options } = earlier;
  const keptTime = earlierTime != null && everyMs % DAY === 0 ? { timeOfDay: earlierTime } : {};
  const defaultPeriods =
    known?.schedule == null || known.schedule.hasFormerDefault === true ? DEFAULT_PERIODS : earlierPeriods;
  const periods = given.periods ?? (given.keep === undefined ? defaultPeriods : undefined);
  const settings = {
    ...options,
    ...keptTime,
    ...given,
    ...choiceOf(given, known?.schedule),
    keep,
    periods,
    systemDisk,
  };
  await api.call('backups.schedule', { ...settings, dryRun: true });
  if (recoveryKey !== undefined && ![null, recoveryKey].includes((await api.call('backups.recovery-key', {})).key))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'the mesh has a recovery key already', {
      next: inTerminal('See `robonet backup key`.'),
    });

  const name = secretOf(path);
  const able = members.online().filter(({ access }) => access?.rights.work !== false);
  const nodes = node === undefined ? able.map(({ aid }) => aid) : [node];
  const readers = credentials === undefined ? [] : await api.call('secrets.readers', { name, nodes });
  const host = node === undefined ? undefined : members.find(node);
  const order: SetUpOrder = {
    settings: scheduleSettings.parse(settings),
    node: host?.aid,
    formerHost: registry.predecessorOf({ host: host?.aid ?? ANY_NODE, hostName: host?.name ?? ANY_NODE, path })?.host,
    credentials: credentials && seal(name, JSON.stringify(credentials), readers),
    recoveryKey,
  };
  const result = { keep, periods, readers: readers.map((reader) => reader.name) };
  if (dryRun) return { ...result, requests: [], order };
  const requests: string[] = [];
  for (const call of setUpCalls(order)) {
    const request = await requestOf(api, call);
    if (request !== null) requests.push(request);
  }
  return { ...result, requests };
}
