/** The mesh's problems, each with a button if its next step is one safe command. */
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { uncheckedText } from '#agent/features/cluster/status/public/verdict.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Link, Notice } from '#agent/platform/contract/panel.ts';
import { actionsFor } from './problem-actions.ts';
import { SEVERITY_TONES } from './shared.ts';

/** Commands that only show something, or that a page offers with its plan. */
const PAGES: readonly (readonly [RegExp, panel: string, label: string])[] = [
  [
    /^(?:app|service|volume) (?:list|logs|show|snapshots|history|start|restart|rollback|update) ([a-z\d][\w.-]*)/,
    'apps',
    'Open',
  ],
  [/^(?:approve|requests)\b/, 'approvals', 'Open Approvals'],
  [/^(?:backups?|store (?:backups?|drill))\b/, 'backups', 'Open Backups'],
  [/^store (?:status|conflicts)$/, 'store', 'Open Storage'],
  [/^(?:workflow|schedule) (?:show|approve|adopt)\b/, 'workflows', 'Open Workflows'],
  [/^plugin (?:show|logs)\b/, 'plugins', 'Open Plugins'],
  [/^pool (?:status|jobs)\b/, 'pools', 'Open Pools'],
  [/^logs\b/, 'logs', 'Open Logs'],
  [/^alerts$/, 'alerts', 'Open Alerts'],
];

export function problemNotices(
  api: ApiCaller,
  { problems, unchecked = [] }: Pick<StatusAnswer, 'problems'> & Partial<StatusAnswer>,
): readonly Notice[] {
  const notices = problems.map(({ severity, text, next: step }): Notice => {
    const next = step.replace(/^(On [^:]+: )?(robonet .*)/, '$1Run `$2`.');
    const commands = Array.from(next.matchAll(/`robonet\s([^`]+)`/g), ([, command = '']) => command);
    return {
      tone: SEVERITY_TONES[severity],
      text,
      next,
      actions: [...new Set(commands)].flatMap((command) => actionsFor(api, command, next)),
      link: commands.flatMap(linksFor)[0],
    };
  });
  const unknown = uncheckedText(unchecked.filter(({ reason }) => reason !== 'offline'));
  return unknown === null ? notices : [...notices, { tone: 'active', text: `Health ${unknown}`, next: '' }];
}

function linksFor(command: string): readonly (Link & { readonly label: string })[] {
  return PAGES.flatMap(([pattern, panel, label]) => {
    const [matched, item] = pattern.exec(command) ?? [];
    return matched === undefined ? [] : [{ panel, item, label: item === undefined ? label : `${label} ${item}` }];
  });
}
