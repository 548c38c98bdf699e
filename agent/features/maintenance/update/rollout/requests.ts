/** The owner's requests. Each is one approved write, after which no client is needed. */
import { nextAfter } from '#agent/features/work/workflows/public/timing.ts';
import type { Api, ApiContext, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Write } from '#mesh/store/types.ts';
import type { Channel, Planned } from '../public/schemas.ts';
import { publisher } from '../install/trusted-keys.ts';
import { checkArchive } from './archive.ts';
import { draftRollout } from './checks.ts';
import { describeChannel, describeRollout } from './describe.ts';
import { isOutdated } from './participants.ts';
import { CHANNEL_KEY, CONFIRMED_KEY, readRecords } from './records.ts';

interface Asking {
  readonly dryRun: boolean;
  readonly reason?: string | undefined;
}

export async function requestRollout(
  platform: Platform,
  input: ParsedInputOf<Api['update.start']>,
  { principal, signal }: ApiContext,
): Promise<OutputOf<Api['update.start']>> {
  const source = input.source ?? { url: knownUrl(platform) };
  const { api } = platform.as(principal);
  if ('file' in source) await checkArchive(api.stream('objects.get', { name: source.file }, { signal }), source.file);
  const { rollout, manifest } = await draftRollout({ api, source, signal });
  const { version, build } = manifest;
  if ((input.build ?? build) !== build)
    throw new Fault(
      ERROR_CODE.releaseForAnotherMachine,
      `the release has changed to ${version} (${build}) since it was confirmed`,
      {
        next: 'Confirm it again.',
      },
    );
  const nodes = platform.members.list().flatMap((node) => (isOutdated(node, version) ? node.name : []));
  if (nodes.length === 0)
    return { version, build, nodes, description: `do nothing: all nodes run roboNet ${version}`, request: null };
  const request = await ask(platform, principal, input, { kind: 'put', key: CONFIRMED_KEY, value: rollout });
  return { version, build, nodes, description: describeRollout(rollout), request };
}

export async function requestCancel(platform: Platform, input: Asking, by: Principal): Promise<Planned> {
  const { rollout } = readRecords(platform.store);
  if (rollout === undefined) return { description: 'do nothing: no release is being installed', request: null };
  const value = { ...rollout, isCancelled: true };
  const request = await ask(platform, by, input, { kind: 'put', key: CONFIRMED_KEY, value });
  return { description: describeRollout(value), request };
}

export async function requestChannel(
  platform: Platform,
  input: ParsedInputOf<Api['update.follow']>,
  by: Principal,
): Promise<Planned> {
  if (input.isOff) {
    const request = await ask(platform, by, input, { kind: 'delete', key: CHANNEL_KEY });
    return { description: describeChannel(null), request };
  }
  const value = { url: input.url ?? knownUrl(platform), cron: input.cron, timezone: input.timezone };
  checkSchedule(value, platform.clock.wall());
  const request = await ask(platform, by, input, { kind: 'put', key: CHANNEL_KEY, value });
  return { description: describeChannel(value), request };
}

async function ask({ store }: Platform, by: Principal, input: Asking, write: Write<unknown>): Promise<string | null> {
  if (input.dryRun) return null;
  return (await store.as(by).requestApproval({ writes: [write] }, input.reason ?? 'updates of roboNet')).request;
}

export function knownUrl({ store }: Platform): string {
  const url = readRecords(store).channel?.url ?? publisher()?.url;
  if (url !== undefined) return url;
  throw new Fault(ERROR_CODE.invalidRequest, 'this agent is not from a published release, so it knows no address', {
    next: 'Give the address of a release folder.',
  });
}

function checkSchedule({ cron, timezone }: Channel, now: number): void {
  try {
    if (cron !== null && nextAfter({ cron }, now, timezone) === Infinity) throw new Error('that time never comes');
  } catch (error) {
    throw new Fault(ERROR_CODE.invalidRequest, `the schedule is invalid: ${messageOf(error)}`, {
      next: 'Give minute, hour, day, month and weekday, such as "0 5 * * 0".',
    });
  }
}
