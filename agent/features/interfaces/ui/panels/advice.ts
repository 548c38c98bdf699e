/** What the page offers for a command in a problem's advice that has no button of its own. */
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import { checkAction } from '#agent/features/maintenance/support/public/actions.ts';
import { startUpdateAction } from '#agent/features/maintenance/update/public/actions.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, LabelledLink } from '#agent/platform/contract/panel.ts';
import { powerAction } from './power-actions.ts';

type Advised = Pick<ListedProblem, 'code' | 'next' | 'node'>;

/** The codes of problems whose node is unreachable, so that no button can act on that node. */
const OUT_OF_REACH = /^(?:NODE_|HEALTH_UNKNOWN$)/;

/** For each command pattern, the panel that has the command's button or shows what it prints. */
const PAGES: readonly (readonly [command: RegExp, panel: string, title: string])[] = [
  [/^backup key/, 'recovery', 'Recovery'],
  [/^backup (?:drill|restore .*--resume|run .*--(?:keep-by-time|include|exclude))/, 'backups', 'Backups'],
  [/^(?:backup run .*--(?:every|help)|alerts apply)/, 'setup', 'Set-up'],
  [/^config set/, 'config', 'Configuration'],
  [/^store disk/, 'disks', 'Disks'],
  [/^node time/, 'time', 'Time'],
  [/^node network/, 'network', 'Network'],
  [/^(?:approve|deny|requests)\b/, 'approvals', 'Approvals'],
  [/^workflow approve/, 'workflows', 'Workflows'],
  [/^node (?:drain|forget|remote|verify)\b/, 'nodes', 'Nodes'],
  [/^logs/, 'logs', 'Logs'],
];

const commandsIn = (advice: string): readonly string[] => advice.match(/`[^`]+`/g) ?? [];
const wordsOf = (command: string): string => command.slice(1, -1).replace(/^(?:sudo )?(?:robonet )?/, '');

/** Returns buttons for the commands in a problem's advice, keyed by the command's text with its backticks. */
export function adviceActions(api: ApiCaller, { code, next, node }: Advised): ReadonlyMap<string, Action> {
  const actions = new Map<string, Action>();
  for (const command of commandsIn(next)) {
    const words = wordsOf(command);
    if (/^update(?: start| --everywhere)?$/.test(words)) actions.set(command, startUpdateAction(api, undefined));
    if (node === null || OUT_OF_REACH.test(code)) continue;
    if (words === 'doctor') actions.set(command, checkAction(node));
    if (words === 'systemctl restart robonet')
      actions.set(command, powerAction(api, 'reboot', [node], `Restart ${node}`));
  }
  return actions;
}

export function adviceLink({ next, node }: Advised): LabelledLink | undefined {
  const pages = commandsIn(next).flatMap((command) => PAGES.filter(([pattern]) => pattern.test(wordsOf(command))));
  const [, panel, title = ''] = pages[0] ?? [];
  if (panel === 'nodes' && node !== null) return { panel, item: node, label: `Show ${node}` };
  return panel === undefined ? undefined : { panel, label: `Open ${title}` };
}
