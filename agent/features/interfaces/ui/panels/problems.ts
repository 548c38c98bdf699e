/** The mesh's problems: one notice for each cause, with its consequences and the buttons of its remedies. */
import { entriesOf } from '#agent/features/cluster/status/public/entries.ts';
import {
  type ListedProblem,
  uncheckedText,
  unconfirmedText,
  type Verdict,
} from '#agent/features/cluster/status/public/verdict.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { LabelledLink, Notice } from '#agent/platform/contract/panel.ts';
import { SEVERITY_TONES } from './shared.ts';
import { controlsFor } from './advice.ts';

/** The codes of the notices about a request or a machine that waits for the owner's answer. */
const AWAITS_ANSWER = /^(?:APPROVAL_WANTED|REQUESTS_WAITING|REQUEST_DENIED|NEWCOMER_UNCONFIRMED)$/;

/** The panel to link to, for each pattern of problem codes. */
const PAGES: readonly (readonly [RegExp, panel: string, title: string])[] = [
  [/^(?:APPROVAL_WANTED|REQUESTS_WAITING|COMMAND_PENDING)$/, 'approvals', 'Approvals'],
  [/^(?:BACKUP_MISSING|ALERT_RECEIVER_MISSING|ALERT_UNDELIVERED|DISK_UNUSED)$/, 'setup', 'Set-up'],
  [/^(?:BACKUP|RESTORE)_/, 'backups', 'Backups'],
  [/^(?:DATA_DISK_|VOLUME_DISK_LOW$|DISK_FILLING$)/, 'disks', 'Disks'],
  [/^COLONIZE_FAILED$/, 'new-machines', 'New machines'],
  [/^CLOCK_/, 'time', 'Time'],
  [/^FIXED_ADDRESS_/, 'network', 'Network'],
  [/^OBJECT_/, 'store', 'File store'],
  [/^(?:WORKFLOW|SCHEDULE)_/, 'workflows', 'Workflows'],
  [/^PLUGIN_/, 'plugins', 'Plugins'],
  [/^POOL_/, 'pools', 'Pools'],
  [/^(?:BACKGROUND_FAILING|BACKGROUND_STUCK|FEATURE_FAILED|CHECK_FAILED)$/, 'logs', 'Logs'],
];

/**
 * Returns one notice for each cause among the problems. Problems with `hiddenCodes` are left out, because the page
 * shows them elsewhere.
 */
export function problemNotices(
  api: ApiCaller,
  { problems, unchecked = [], obligations }: Pick<Verdict, 'problems'> & Partial<Verdict>,
  hiddenCodes: readonly string[] = [],
): readonly Notice[] {
  const notices = entriesOf(problems)
    .filter(({ code }) => !hiddenCodes.includes(code))
    .map((entry): Notice => {
      const consequences = entry.consequences.map((each) => inFull(api, each));
      const notice = noticeOf(api, entry);
      // Removing an offline node is the last resort.
      const inOrder = entry.code === 'NODE_DOWN' ? [...consequences, notice] : [notice, ...consequences];
      return {
        ...notice,
        isMinor: entry.severity === 'notice' && !AWAITS_ANSWER.test(entry.code),
        link: notice.link ?? linkOf(entry),
        consequences: [...(notice.consequences ?? []), ...consequences.map(({ text, next }) => ({ text, next }))],
        actions: inOrder.flatMap(({ actions = [] }) => actions),
        inTerminal: [notice, ...consequences].flatMap(({ inTerminal = [] }) => inTerminal),
        remedies: inOrder.flatMap(({ remedies = [] }) => remedies),
      };
    });
  // The cards of the apps show what is not confirmed yet.
  const unconfirmed = unconfirmedText(obligations);
  const unknown = [uncheckedText(unchecked.filter(({ reason }) => reason !== 'offline')), unconfirmed];
  return [
    ...notices,
    ...unknown.flatMap((text): Notice[] =>
      text === null ? [] : [{ tone: 'active', text: `Health ${text}`, next: '', isMinor: text === unconfirmed }],
    ),
  ];
}

/** Returns the notice of a single problem, without its consequences, for the page of its app or node. */
export function noticeOf(api: ApiCaller, problem: ListedProblem): Notice {
  const full = inFull(api, problem);
  const { plain } = problem;
  if (plain === undefined) return full;
  return {
    ...full,
    text: plain.headline,
    next: `${plain.data} ${plain.step ?? full.next}`,
    consequences: [{ text: full.text, next: full.next }],
  };
}

function inFull(api: ApiCaller, { severity, text, next, remedies, inTerminal }: ListedProblem): Notice {
  return { tone: SEVERITY_TONES[severity], text, next, remedies, inTerminal, ...controlsFor(api, remedies) };
}

function linkOf({ code, service, node }: ListedProblem): LabelledLink | undefined {
  const [, panel, title = ''] = PAGES.find(([codes]) => codes.test(code)) ?? [];
  if (panel !== undefined) return { panel, label: `Open ${title}` };
  if (service !== undefined) return { panel: 'apps', item: service, label: `Show ${service}` };
  return node === null ? undefined : { panel: 'nodes', item: node, label: `Show ${node}` };
}
