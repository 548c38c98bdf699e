/** The mesh's problems, each with a button if its next step is one safe command. */
import type { StatusAnswer } from '#agent/lib/status/status-answer.ts';
import { uncheckedText } from '#agent/lib/status/verdict.ts';
import type { Action, Link, Notice } from '#agent/platform/contract/panel.ts';
import { SEVERITY_TONES } from './shared.ts';

/** A command without `robonet`, in which `*` stands for one name. */
type ByCommand<Result> = Readonly<Record<string, (first: string, second: string) => Result>>;

const ACTIONS: ByCommand<Action> = {
  'alerts acknowledge *': (alert) => ({ label: 'Acknowledge', method: 'alerts.acknowledge', input: { alert } }),
  'alerts unsilence *': (id) => ({ label: 'End the silence', method: 'alerts.unsilence', input: { id } }),
  'volume dismiss *': (volume) => ({
    label: 'Dismiss',
    method: 'volumes.dismiss',
    input: { volume },
    confirm: `Stop reporting the lost changes of ${volume}?`,
  }),
  'service dismiss * --on *': (name, node) => ({
    label: 'Dismiss',
    method: 'services.dismiss',
    input: { name, node },
    confirm: `Stop reporting the data that ${name} left on ${node}?`,
  }),
  'state dismiss --on *': (node) => ({
    label: 'Dismiss',
    method: 'state.dismiss',
    input: { node },
    confirm: `Stop reporting the lost state of ${node}?`,
  }),
  'node drain * --undo': (node) => ({
    label: 'Return to service',
    method: 'drain',
    input: { node, isOver: true },
    confirm: `Let ${node} take work again?`,
  }),
  'invite revoke *': (tokenId) => ({
    label: 'Revoke',
    method: 'revoke-invitation',
    input: { tokenId },
    confirm: `Revoke the invitation ${tokenId}?`,
  }),
  'image prune': () => ({
    label: 'Remove unused images',
    method: 'images.prune',
    input: {},
    confirm: 'Remove the images that no app uses?',
  }),
  'store scrub': () => ({
    label: 'Check the files',
    method: 'objects.scrub',
    input: {},
    async run({ api }) {
      const report = (await Array.fromAsync(api.stream('objects.scrub', {}))).at(-1);
      const findings = [
        ...(report?.unavailable ?? []).map((name) => `${name} has no intact copy.`),
        ...(report?.damaged ?? []).map(({ node }) => `${node} had damaged copies.`),
        ...(report?.skipped ?? []).map((node) => `${node} could not be checked.`),
      ];
      return findings.length === 0
        ? { message: 'Every copy is intact.' }
        : { message: findings.join(' '), tone: 'warning' };
    },
  }),
};

/** After a change was undone, a rollback only ends the report. */
const AFTER_UNDO: ByCommand<Action> = {
  'app rollback *': (name) => ({
    label: 'Keep this version',
    method: 'services.deploy',
    input: { name },
    async run({ api }) {
      const request = { name, target: { kind: 'rollback' } } as const;
      const { change, revision } = await api.call('services.plan', request);
      if (change === 'unchanged') await api.call('services.deploy', { ...request, ifRevision: revision });
      return { message: `${name} keeps its present version.` };
    },
  }),
};

/** Commands that only show something, or that a page offers with its plan. */
const PAGES: readonly (readonly [RegExp, panel: string, label: string])[] = [
  [
    /^(?:app|service|volume) (?:logs|show|snapshots|history|start|restart|rollback|update) ([a-z\d][\w.-]*)/,
    'apps',
    'Open',
  ],
  [/^(?:approve|requests)\b/, 'approvals', 'Open Approvals'],
  [/^(?:store )?backups?\b/, 'backups', 'Open Backups'],
  [/^store (?:status|conflicts)$/, 'store', 'Open Storage'],
  [/^logs\b/, 'logs', 'Open Logs'],
  [/^alerts$/, 'alerts', 'Open Alerts'],
];

export function problemNotices({
  problems,
  unchecked = [],
}: Pick<StatusAnswer, 'problems'> & Partial<StatusAnswer>): readonly Notice[] {
  const notices = problems.map(({ severity, text, next }): Notice => {
    const commands = Array.from(next.matchAll(/`robonet\s([^`]+)`/g), ([, command = '']) => command);
    return {
      tone: SEVERITY_TONES[severity],
      text,
      next,
      actions: commands.flatMap((command) =>
        actionsFor(command, next.includes('keep the present version') ? AFTER_UNDO : ACTIONS),
      ),
      link: commands.flatMap(linksFor)[0],
    };
  });
  const unknown = uncheckedText(unchecked.filter(({ reason }) => reason !== 'offline'));
  return unknown === null ? notices : [...notices, { tone: 'active', text: `Health ${unknown}`, next: '' }];
}

/** A placeholder such as NODE is no name, so it gets no button. */
function actionsFor(command: string, actions: ByCommand<Action>): readonly Action[] {
  return Object.entries(actions).flatMap(([pattern, actionOf]) => {
    const match = new RegExp(`^${pattern.replaceAll('*', String.raw`(?![A-Z]+\b)(\w[\w./-]*)`)}$`).exec(command);
    return match === null ? [] : [actionOf(match[1] ?? '', match[2] ?? '')];
  });
}

function linksFor(command: string): readonly (Link & { readonly label: string })[] {
  return PAGES.flatMap(([pattern, panel, label]) => {
    const [matched, item] = pattern.exec(command) ?? [];
    return matched === undefined ? [] : [{ panel, item, label: item === undefined ? label : `${label} ${item}` }];
  });
}
