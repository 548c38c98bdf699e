/**
 * Shows the progress of changes that roll from node to node. It comes from the mesh's records, so every node and
 * browser tab shows the same.
 */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { cancelAction, resumeAction } from '#agent/features/cluster/changes/public/operation-actions.ts';
import { systemStateOf } from '#agent/features/maintenance/autoupdate/public/system-state.ts';
import { cancelUpdateAction } from '#agent/features/maintenance/update/public/actions.ts';
import { packageRollout } from '#agent/features/work/actions/public/rollouts.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import type { Action, Details } from '#agent/platform/contract/panel.ts';
import { isOpen } from '#agent/platform/operations/view.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { namesOf } from '../panels/chosen-nodes.ts';
import { cancelRequestAction, POWER_WORDS } from '../panels/power-actions.ts';
import { type Fleet, isCurrent } from './fleet.ts';

type Named = readonly { readonly name: string }[];

interface Rollout {
  readonly title: string;
  readonly done: number;
  readonly total: number;
  readonly active: Named;
  readonly offline?: Named;
  /** Why the rollout is held up, if it is. */
  readonly obstacle?: string | null | undefined;
  readonly actions?: readonly Action[];
}

export function rolloutBlocks(fleet: Fleet, api: ApiCaller): readonly Details[] {
  return [ofRelease, ofOrderedUpdates, ofScheduledUpdate, ofPower, ofApps]
    .flatMap((find) => [...find(fleet, api)])
    .map(blockOf);
}

function blockOf({ title, done, total, active, offline = [], obstacle, actions = [] }: Rollout): Details {
  const text = `${done} of ${counted(total, 'node')} done${active.length > 0 && !obstacle ? `, now ${namesOf(active)}` : ''}`;
  return {
    kind: 'details',
    title,
    entries: [
      ['Progress', { text, progress: done / Math.max(1, total), tone: obstacle ? 'warning' : 'active' }],
      ['Held up', obstacle ?? null],
      ['Follows when back online', namesOf(offline)],
    ],
    actions,
  };
}

function* ofRelease({ releases }: Fleet, api: ApiCaller): Generator<Rollout> {
  if (releases?.rollout == null || releases.rollout.state === 'done') return;
  const {
    current = [],
    updating = [],
    offline = [],
    failed = [],
    skipped = [],
  } = Object.groupBy(releases.nodes, ({ state }) => state);
  const [stopper] = releases.rollout.state === 'running' ? [] : [...failed, ...skipped];
  yield {
    title: `Updating roboNet to ${releases.rollout.version}`,
    done: current.length,
    total: releases.nodes.length,
    active: updating,
    offline,
    obstacle: stopper && `${stopper.name}: ${stopper.detail}`,
    actions: [{ ...cancelUpdateAction(api), label: 'Cancel', submit: 'Cancel the update' }],
  };
}

function* ofOrderedUpdates({ operations = [], nodes }: Fleet, api: ApiCaller): Generator<Rollout> {
  for (const operation of operations.filter((each) => each.kind === packageRollout.name && isOpen(each))) {
    const { id, input, state, startedAt, isStuck, activity, error } = operation;
    const targets = packageRollout.input.safeParse(input).data?.nodes ?? [];
    yield {
      ...systemProgress(
        nodes.filter((node) => targets.some(({ aid }) => aid === node.aid)),
        startedAt,
      ),
      obstacle: error?.message ?? (isStuck ? activity : null),
      actions: [...(state === 'stopped' ? [resumeAction(api, id)] : []), cancelAction(api, id)],
    };
  }
}

function* ofScheduledUpdate({ schedule, nodes }: Fleet): Generator<Rollout> {
  if (schedule?.runningSince == null) return;
  yield systemProgress(
    nodes.filter(({ aid }) => schedule.nodes.includes(aid)),
    schedule.runningSince,
  );
}

function systemProgress(nodes: readonly NodeView[], since: number): Rollout {
  const updates = nodes.map((node) => ({ name: node.name, ...systemStateOf(node).update }));
  return {
    title: 'Updating the system',
    done: updates.filter(({ state, startedAt = 0 }) => state === 'done' && startedAt >= since).length,
    total: nodes.length,
    active: updates.filter(({ state }) => state === 'running'),
  };
}

function* ofPower({ status }: Fleet): Generator<Rollout> {
  for (const { id, operation, phase, targets, outcomes } of status.approvals) {
    if (phase !== 'certified' || (operation !== 'reboot' && operation !== 'shutdown')) continue;
    const remaining = targets.slice(outcomes.length);
    const postponed = status.problems.find(
      ({ code, node }) => code === 'CHANGE_POSTPONED' && node === remaining[0]?.name,
    );
    yield {
      title: POWER_WORDS[operation].doing,
      done: outcomes.length,
      total: targets.length,
      active: remaining.slice(0, 1),
      obstacle: postponed?.text,
      actions: remaining.length > 1 || postponed !== undefined ? [cancelRequestAction(id)] : [],
    };
  }
}

function* ofApps({ apps = [] }: Fleet): Generator<Rollout> {
  for (const app of apps) {
    const replicas = app.replicas
      .filter(({ isPinned }) => isPinned !== true)
      .map((each) => ({ ...each, name: each.node }));
    const isUnderWay = replicas.some((each) => !isCurrent(app, each) || each.isMonitored === true);
    if (replicas.length < 2 || !isUnderWay) continue;
    const remaining = replicas.filter(
      (each) =>
        !isCurrent(app, each) || each.isMonitored === true || each.state === 'starting' || each.state === 'failing',
    );
    yield {
      title: `Updating ${app.name}`,
      done: replicas.length - remaining.length,
      total: replicas.length,
      active: remaining.filter(({ version, state }) => version === app.version && state !== 'unreachable'),
      offline: remaining.filter(({ state }) => state === 'unreachable'),
      obstacle: app.stalled,
    };
  }
}
