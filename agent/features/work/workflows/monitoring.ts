/** The problems, events and metrics of workflows. Every node derives them from its copy of the store. */
import type { Platform, Problem, Sample } from '#agent/platform/feature.ts';
import { isOftenAway } from '#agent/platform/peers/absence.ts';
import type { TiedWorkflow } from './consequences.ts';
import type { ApprovalView } from './contract.ts';
import { fact, met, type Obligation, pending } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { MINUTE } from '#core/time/time.ts';
import { isTimed, nextAfter } from './public/timing.ts';
import { cursorKey, type Repository, subjectOf } from './repository.ts';

/**
 * How long a due run may fail to start before that is reported. It is long because a coordinator waits for the clocks
 * after a boot.
 */
const START_MS_MAX = 15 * MINUTE;

/**
 * Returns, for each workflow with a timed trigger, the obligation that its runs start on time. The evidence is the
 * trigger's cursor, which the coordinator moves when it starts a run or records a missed one.
 */
export function scheduleObligations(repository: Repository, now: number): readonly Obligation[] {
  return repository.saved.list().flatMap(({ key: name, value: { version, zone } }): Obligation[] => {
    const timed = (repository.definition(version).triggers ?? []).filter(isTimed);
    if (timed.length === 0) return [];
    const isLate = timed.some((trigger) => {
      const position = repository.cursors.get(cursorKey(name, trigger))?.position;
      // A trigger without a cursor never fires.
      return position === undefined || nextAfter(trigger, position, zone) < now - MINUTE;
    });
    const evidence = isLate ? pending('a run that is due has not started', START_MS_MAX) : met();
    return [{ kind: 'on-schedule', subject: `workflow ${name}`, evidence, dependsOn: [fact('quorum')] }];
  });
}

export function statusProblems({ status, saved }: Repository): readonly Problem[] {
  return status.list().flatMap(({ key: name, value: { told } }): Problem[] => {
    if (told === null) return [];
    const schedule = saved.get(name)?.schedule;
    if (schedule === undefined)
      return [
        {
          code: 'WORKFLOW_FAILED',
          scope: 'mesh',
          severity: 'warning',
          text: told.text,
          ...advise`See ${remedy('reads', `workflow show ${name}`, ['workflows.show', { run: name }])}.`,
        },
      ];
    const id = schedule.id.slice(0, 8);
    const dismiss = remedy('dismisses', `schedule dismiss ${id}`, ['schedule-dismiss', { schedule: id }], {
      role: 'user',
    });
    const advice = advise`See ${remedy('reads', `schedule show ${id}`, ['schedule', { schedule: id }])}; ${dismiss} clears this.`;
    return [{ code: 'SCHEDULE_TELLS', severity: 'warning', text: `"${schedule.sentence}": ${told.text}`, ...advice }];
  });
}

export function authorProblems(
  platform: Platform,
  { saved }: Repository,
  tied: readonly TiedWorkflow[],
): readonly Problem[] {
  const { authority, node, members } = platform;
  return saved.list().flatMap(({ key: name, value: { author, version, origin } }): Problem[] => {
    const adopt = remedy('repairs', `workflow adopt ${name}`, ['workflows.adopt', { name }]);
    const remove = remedy('discards', `workflow remove ${name}`, ['workflows.remove', { name }], { role: 'user' });
    const common = {
      subject: name,
      scope: 'mesh',
      ...advise`Read it, then run ${adopt} or ${remove}.`,
    } as const;
    const { ended } = authority.rightsOf(author, subjectOf(version));
    if (ended !== null)
      return [
        {
          ...common,
          code: 'WORKFLOW_SUSPENDED',
          severity: 'warning',
          text: `workflow ${name} does not start: ${ended}`,
          explains: [fact('on-schedule', `workflow ${name}`)],
        },
      ];
    const ties = tied.find((each) => each.name === name);
    if (ties === undefined) return [];
    if (node.credentials.removal(origin) !== undefined)
      return [
        {
          ...common,
          code: 'WORKFLOW_SUSPENDED',
          severity: 'warning',
          text: `workflow ${name} has admin steps, and the node that authorized them is gone`,
        },
      ];
    const host = members.get(origin);
    if (ties.isPortable && host !== undefined && isOftenAway(platform, host))
      return [
        {
          ...common,
          code: 'WORKFLOW_TIED_TO_NODE',
          severity: 'notice',
          text: `workflow ${name} runs only while ${host.name} is on`,
          ...advise`To let any node run it, run ${remedy('repairs', `workflow adopt ${name}`, ['workflows.adopt', { name }], { role: 'admin-key' })}.`,
        },
      ];
    return author === undefined
      ? [
          {
            ...common,
            code: 'WORKFLOW_NO_AUTHOR',
            severity: 'notice',
            text: `workflow ${name} has admin steps and no author`,
          },
        ]
      : [];
  });
}

export function approvalProblem({ run, workflow, step, message }: ApprovalView): Problem {
  const words = `workflow approve ${run} '${step}'`;
  const approve = remedy('repairs', words, ['workflows.approve', { run, step, approved: true }], { role: 'user' });
  return {
    code: 'WORKFLOW_APPROVAL',
    scope: 'mesh',
    severity: 'notice',
    text: `${workflow} waits for approval: ${message}`,
    ...advise`To let it go on, run ${approve}.`,
  };
}

export function stalledProblem(reason: string): Problem {
  return {
    code: 'WORKFLOWS_STALLED',
    severity: 'warning',
    text: `workflows cannot save their progress: ${reason}`,
    next: 'robonet doctor',
  };
}

/** Adds each new result of a saved workflow to this node's event log. Returns the function that stops the recording. */
export function recordEvents({ node, clock }: Platform, { status, saved }: Repository): () => void {
  const current = (): Map<string, string | undefined> =>
    new Map(status.list().map(({ key, value }) => [key, value.event?.id]));
  const startedAt = clock.now().wall;
  let known = current();
  return status.onChange('', () => {
    for (const { key: name, value } of status.list()) {
      if (value.event === null || value.event.id === known.get(name)) continue;
      const { code, text, at = Infinity } = value.event;
      // Events from before the agent started are skipped, because a restart applies the log again. The second
      // comparison handles a clock that was set back.
      if (at < startedAt && startedAt <= clock.now().wall) continue;
      const schedule = saved.get(name)?.schedule?.id;
      node.record({
        code,
        severity: code === 'SCHEDULE_RAN' ? 'notice' : 'warning',
        text,
        data: schedule === undefined ? { workflow: name } : { schedule },
      });
    }
    known = current();
  });
}

export function samples({ active, runs, saved }: Repository, approvals: number): readonly Sample[] {
  const finished = runs
    .list()
    .flatMap(({ value }) => (value.endedAt === null ? [] : [{ ...value, endedAt: value.endedAt }]));
  const latest = new Map(finished.sort((a, b) => a.endedAt - b.endedAt).map((run) => [run.workflow, run]));
  const gauge = (name: string, help: string, value: number, workflow?: string): Sample => ({
    name: `robonet_workflow_${name}`,
    help,
    type: 'gauge',
    value,
    ...(workflow !== undefined && { labels: { workflow } }),
  });
  return [
    gauge('runs_active', 'Unfinished workflow runs in the mesh.', active.keys().length),
    gauge('approvals_waiting', 'Workflow steps that wait for a person.', approvals),
    ...[...latest.values()]
      .filter(({ workflow }) => saved.get(workflow) !== undefined)
      .flatMap(({ workflow, state, startedAt, endedAt }) => [
        gauge(
          'last_run_success',
          'Whether the last run of a saved workflow succeeded.',
          Number(state === 'succeeded'),
          workflow,
        ),
        gauge('last_run_timestamp_seconds', 'When the last run of a saved workflow ended.', endedAt / 1_000, workflow),
        gauge(
          'last_run_duration_seconds',
          'How long the last run of a saved workflow took.',
          (endedAt - startedAt) / 1_000,
          workflow,
        ),
      ]),
  ];
}
