/** What `update status`, the page and `status` report about releases. Contacts no other node. */
import {
  hasLeftUnchanged,
  isLost,
  isOnline,
  nextMove,
  quorumSurvives,
} from '#agent/features/cluster/members/public/rollout/rule.ts';
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { hasAnyFailedFeature, type Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';
import { hasJustStopped, isOftenAway } from '#agent/platform/peers/absence.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { advise } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import { CHECK_FAILURES_MAX, DOWNLOAD_FAILING_MS, INSTALL_MS_MAX } from '../public/limits.ts';
import type { NodeState, Source, UpdateStatus } from '../public/schemas.ts';
import { describeSource, describeStop } from './describe.ts';
import { describeUpdate } from '#agent/features/cluster/holds/public/interruptions.ts';
import {
  hasFailed,
  isActive,
  isKnownOutdated,
  isOutdated,
  isUndecided,
  participantsOf,
  RELEASE_POLICY,
} from './participants.ts';
import { readRecords, type Records, type Turn } from './records.ts';

export interface Situation {
  readonly records: Records;
  readonly members: readonly NodeView[];
  readonly now: number;
  /** Whether the owner expects the node to be offline at times. */
  readonly mayBeAway: (node: NodeView) => boolean;
}

export function situationOf(platform: Platform): Situation {
  const { store, members, clock } = platform;
  const mayBeAway = (node: NodeView): boolean => isOftenAway(platform, node);
  return { records: readRecords(store), members: members.list(), now: clock.wall(), mayBeAway };
}

/**
 * Returns why the rollout has stopped. Undefined unless the release has failed on a node, or too many canaries are
 * lost.
 */
export function whyStopped({ records, members, now, mayBeAway }: Situation): string | undefined {
  const { rollout, turns } = records;
  if (rollout === undefined) return undefined;
  const failed = turns.find(hasFailed);
  if (failed !== undefined) return describeStop(rollout.version, nameOf(failed.node, members), failed.detail);
  const move = nextMove(participantsOf(records, members, now, mayBeAway), RELEASE_POLICY, now);
  return move.kind === 'stop'
    ? describeStop(rollout.version, listOf(move.at.map(({ node }) => node)), undefined)
    : undefined;
}

export function statusOf(situation: Situation): Omit<UpdateStatus, 'defaultUrl'> {
  const { records, members } = situation;
  const { channel = null, check, latest, rollout } = records;
  const passedOver = passedOverNodes(situation);
  const nodes = members.map((node) => stateOf(records, node, members, passedOver.includes(node)));
  const has = (...states: NodeState['state'][]): boolean => nodes.some(({ state }) => states.includes(state));
  const ended = has('offline', 'skipped') ? 'incomplete' : 'done';
  const going = has('waiting', 'updating') ? 'running' : ended;
  const state = whyStopped(situation) === undefined ? going : 'stopped';
  return {
    channel,
    check: check === undefined ? null : { at: check.at, version: check.version, error: check.error },
    rollout: rollout === undefined ? null : { version: rollout.version, source: rollout.source, state },
    cancelled: leftBehind(records, members).length > 0 ? (latest?.version ?? null) : null,
    nodes,
  };
}

/** The nodes that went offline in their steps, and are no longer waited for. */
function passedOverNodes({ records, members, now, mayBeAway }: Situation): readonly NodeView[] {
  return participantsOf(records, members, now, mayBeAway)
    .filter((each) => isLost(each, RELEASE_POLICY, now) || hasLeftUnchanged(each))
    .map(({ node }) => node);
}

/** The nodes that a cancelled rollout has not reached. */
function leftBehind({ latest }: Records, members: readonly NodeView[]): readonly NodeView[] {
  return latest?.isCancelled === true ? members.filter((node) => isKnownOutdated(node, latest.version)) : [];
}

function stateOf(
  { rollout, turns }: Records,
  node: NodeView,
  members: readonly NodeView[],
  isPassedOver: boolean,
): NodeState {
  const known = { name: node.name, version: node.capabilities?.agentVersion ?? null, detail: '' };
  const turn = turns.find((each) => each.node === node.aid);
  const isUpdatedByHand = turn?.phase === 'skipped' && rollout !== undefined && !isOutdated(node, rollout.version);
  if (isUpdatedByHand) return { ...known, state: 'current' };
  if (turn?.phase === 'failed' || turn?.phase === 'skipped')
    return { ...known, state: turn.phase, detail: turn.detail };
  if (turn !== undefined && !isOnline(node))
    return { ...known, state: isPassedOver ? 'offline' : 'updating', detail: `offline while ${turn.phase}` };
  if (turn !== undefined) return { ...known, state: 'updating', detail: turn.detail || turn.phase };
  if (rollout === undefined || !isOutdated(node, rollout.version)) return { ...known, state: 'current' };
  if (!isOnline(node)) return { ...known, state: 'offline' };
  const absent = awaitedVoters(node, members, turns);
  const detail = absent.length === 0 ? '' : `the mesh needs its vote while it cannot reach ${listOf(absent)}`;
  return { ...known, state: 'waiting', detail };
}

/** The offline voters that keep a node from restarting, other than one that is being updated. */
function awaitedVoters(node: NodeView, members: readonly NodeView[], turns: readonly Turn[]): readonly NodeView[] {
  if (quorumSurvives(node, members)) return [];
  return members.filter((each) => each.voter && !isOnline(each) && !isUpdating(each.aid, turns));
}

function isUpdating(node: string, turns: readonly Turn[]): boolean {
  return turns.some((turn) => turn.node === node && isActive(turn));
}

const listOf = (nodes: readonly NodeView[]): string => namesOf(nodes.map(({ name }) => name));

const nameOf = (node: string, members: readonly NodeView[]): string =>
  members.find(({ aid }) => aid === node)?.name ?? 'a former member';

export function problemsOf(situation: Situation): readonly Problem[] {
  const { records, members, now } = situation;
  const problems = [
    ...rolloutProblems(situation),
    ...restarts(records, members, now),
    ...mixedVersions(records, members),
    ...channelProblems(records, members),
  ];
  return problems.map((problem) => ({ ...problem, scope: 'mesh' }));
}

const BY_ADMIN = { role: 'admin-key' } as const;
const cancel = remedy('dismisses', 'update cancel', ['update.cancel', {}], BY_ADMIN);
const start = (source: Source): Remedy =>
  remedy('repairs', `update start ${quoteWord(describeSource(source))}`, ['update.start', { source }], BY_ADMIN);

function* rolloutProblems(situation: Situation): Generator<Problem> {
  const { records, members } = situation;
  const { rollout, turns } = records;
  if (rollout === undefined) return;
  const { version, source } = rollout;
  const advice = advise`Try again with ${start(source)}, or leave this release with ${cancel}.`;
  const stop = whyStopped(situation);
  const delays = turns.flatMap((turn) => delayOf(turn, version, situation) ?? []);
  const waiting = members.find((node) => node.voter && isOnline(node) && isOutdated(node, version));
  const absent = waiting === undefined ? [] : awaitedVoters(waiting, members, turns);
  if (stop !== undefined) {
    yield {
      code: 'UPDATE_STOPPED',
      severity: 'warning',
      text: stop,
      plain: plainRollback(version, situation),
      ...advise`Leave this release with ${cancel}. If you have removed the cause, try again with ${start(source)}.`,
    };
  } else if (delays[0] !== undefined) {
    yield { code: 'UPDATE_DELAYED', severity: 'warning', trustsClock: true, text: delays[0], ...advice };
  } else if (absent.length > 0) {
    yield {
      code: 'UPDATE_DELAYED',
      severity: 'warning',
      text: `${describeUpdate(version)} waits for ${listOf(absent)}`,
      next: 'It continues once enough voters are online for one to restart.',
      dependsOn: absent.map(({ aid }) => fact('online', aid)),
    };
  }
  const outdated = members.filter((node) => isOutdated(node, version)).map(({ aid }) => aid);
  const skipped = turns.filter(({ node, phase }) => phase === 'skipped' && outdated.includes(node));
  for (const [detail, group] of Map.groupBy(skipped, (turn) => turn.detail))
    yield {
      code: 'UPDATE_SKIPPED',
      severity: 'notice',
      subject: detail,
      text: `${group.map(({ node }) => nameOf(node, members)).join(', ')} did not get roboNet ${version}: ${detail}`,
      ...advise`Update it as it was installed, or remove the cause and run ${start(source)}.`,
    };
}

/**
 * Returns the owner's words for a release that was undone. Undefined unless every node on which it failed is online
 * with an earlier release and all its features, because only that shows that the node can read its data.
 */
function plainRollback(version: string, { records: { turns }, members }: Situation): Problem['plain'] {
  const failed = turns.filter(hasFailed);
  const recovered = members.filter(
    (node) =>
      failed.some((turn) => turn.node === node.aid) &&
      isOnline(node) &&
      isKnownOutdated(node, version) &&
      !hasAnyFailedFeature(node),
  );
  const isUnsettled = turns.some(({ phase }) => phase === 'restarting');
  if (failed.length === 0 || recovered.length < failed.length || isUnsettled) return undefined;
  return {
    headline: `The update to roboNet ${version} failed on ${listOf(recovered)}, and was undone`,
    data: "Your apps' data is safe: only roboNet itself was put back.",
    step: 'Cancel the update, and wait for the next release. Try again only if you have removed the cause.',
  };
}

/**
 * Returns why a node's step does not advance. Undefined while it advances, or while the node is offline as expected.
 */
function delayOf(turn: Turn, version: string, { members, now, mayBeAway }: Situation): string | undefined {
  const node = members.find(({ aid }) => aid === turn.node);
  if (node === undefined || !isActive(turn) || hasJustStopped(node, now)) return undefined;
  const { phase, detail, since } = turn;
  if (!isOnline(node)) {
    // The new agent may be why a node that has restarted is offline, whatever its class.
    const isExpected = mayBeAway(node) && (phase === 'downloading' || now - since < INSTALL_MS_MAX);
    return isExpected ? undefined : `${node.name} went offline while it installed roboNet ${version}`;
  }
  const isFailing = phase === 'downloading' && detail !== '' && now - since > DOWNLOAD_FAILING_MS;
  if (isFailing) return `${node.name} cannot install roboNet ${version}: ${detail}`;
  return now - since > INSTALL_MS_MAX
    ? `${node.name} is still installing roboNet ${version}: ${detail || phase}`
    : undefined;
}

/**
 * Yields a notice for each node that is restarting for the update. A clean stop counts in either phase, because the
 * leader may not have recorded the end of the download.
 */
function* restarts({ turns }: Records, members: readonly NodeView[], now: number): Generator<Problem> {
  for (const { aid, name } of members.filter((node) => hasJustStopped(node, now))) {
    if (!isUpdating(aid, turns)) continue;
    yield {
      code: 'UPDATE_RESTARTING',
      severity: 'notice',
      subject: name,
      text: `${name} is restarting for an update of roboNet`,
      next: 'Leave it switched on.',
      dependsOn: [fact('online', aid)],
    };
  }
}

function* mixedVersions(records: Records, members: readonly NodeView[]): Generator<Problem> {
  const { latest } = records;
  const behind = leftBehind(records, members);
  if (latest === undefined || behind.length === 0 || members.every((node) => isOutdated(node, latest.version))) return;
  yield {
    code: 'UPDATE_SKIPPED',
    severity: 'notice',
    text: `${listOf(behind)} did not get roboNet ${latest.version}: the update was cancelled`,
    ...advise`Finish it with ${start(latest.source)}, or wait for the next release.`,
  };
}

function* channelProblems(records: Records, members: readonly NodeView[]): Generator<Problem> {
  const { channel, check } = records;
  if (channel === undefined || check === undefined) return;
  const { url, version, error, failures } = check;
  const hasNeverWorked = version === null;
  if (hasNeverWorked || failures >= CHECK_FAILURES_MAX) {
    const stop = remedy('dismisses', 'update follow --off', ['update.follow', { isOff: true }], BY_ADMIN);
    const advice = advise`Check the internet connection and the address, or stop looking with ${stop}.`;
    yield {
      code: 'RELEASE_CHECK_FAILING',
      severity: 'warning',
      text: `roboNet gets no updates: ${error ?? ''}`,
      ...advice,
    };
  }
  if (version === null || channel.cron !== null) return;
  if (isUndecided(version, records, members) && members.some((node) => isKnownOutdated(node, version)))
    yield {
      code: 'RELEASE_AVAILABLE',
      severity: 'notice',
      subject: version,
      text: `roboNet ${version} is available`,
      ...advise`Install it with ${start({ url })}.`,
    };
}
