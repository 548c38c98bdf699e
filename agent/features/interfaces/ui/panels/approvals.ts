/** Machines that ask to join, and high-risk requests. */
import { shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { denyMachine } from '#agent/features/cluster/members/public/admission-changes.ts';
import { pcTable } from '#agent/features/cluster/onboarding/public/pc-table.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { Action, Notice, Table } from '#agent/platform/contract/panel.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { AdmissionRequest } from '#mesh/node/state/views.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { confirmAction } from './add-node.ts';
import { type CorePanel, type Snapshot, time } from './shared.ts';
import { requesterText } from '#mesh/approvals/requester.ts';
import { denialText, detailsOf, grantsOf, purposeOf, requestSentence } from '#agent/lib/requests/sentences.ts';
import { ifUnsupported } from '#agent/platform/calls/older-agents.ts';
import { sentenceOf } from '#agent/platform/contract/answers.ts';
import { restoreAction } from './node-actions.ts';

const REASON = [{ name: 'reason', label: 'Reason', optional: true }];

export function waitingCount({ status }: Snapshot): number {
  return status.requests.length + status.approvals.filter(({ phase }) => phase === 'open').length;
}

export const approvalsPanel: CorePanel = {
  id: 'approvals',
  title: 'Approvals',
  badge: waitingCount,
  async load({ api, status: { requests, approvals, pending }, operator, formatDate }) {
    const others = pending.filter((board) => !requests.some(({ fingerprint }) => fingerprint === board.fingerprint));
    const pcs = (await api.call('onboarding.role', {}).catch(ignoreFault))?.pcs ?? [];
    const unjoined: Table = {
      kind: 'table',
      title: 'Machines that have not asked to join',
      columns: ['Name', 'Fingerprint', 'Address', 'Hardware', 'Reason'],
      rows: others.map(({ name, fingerprint, address, model, reason }) => ({
        cells: [name, { text: fingerprint, code: true }, address, model, reason],
      })),
      empty: '',
    };
    const notices = approvals.map((view) =>
      requestNotice(view, view.requester === operator, formatDate(view.expiresAt)),
    );
    const denials = (await api.call('approvals.denials', {}).catch(ifUnsupported([]))).map((view): Notice => ({
      tone: 'warning',
      text: sentenceOf(denialText(view)),
      next: `Nothing was changed. You asked ${formatDate(view.since)}.`,
    }));
    return [
      {
        kind: 'notices',
        notices: notices.length > 0 ? notices : [{ tone: 'good', text: 'No request is waiting.', next: '' }],
      },
      ...(denials.length === 0 ? [] : [{ kind: 'notices', notices: denials } as const]),
      await waitingMachines(api, requests),
      ...(pcs.length === 0 ? [] : [pcTable(api, pcs)]),
      ...(others.length === 0 ? [] : [unjoined]),
    ];
  },
};

export async function waitingMachines(api: ApiCaller, requests: readonly AdmissionRequest[]): Promise<Table> {
  const known = requests.length === 0 ? [] : await api.call('config.reflashed', {});
  return {
    kind: 'table',
    title: 'Waiting machines',
    columns: ['Name', 'Fingerprint', 'Address', 'Hardware', 'Asked'],
    rows: requests.map((each) => machineRow(api, each, known.find(({ aid }) => aid === each.aid)?.former?.name)),
    empty: 'No machine is waiting. Start a new card, and open http://robonet.local to add it.',
  };
}

function machineRow(
  api: ApiCaller,
  { aid, name, fingerprint, address, capabilities, since }: AdmissionRequest,
  former: string | undefined,
): Table['rows'][number] {
  const add = confirmAction(api, fingerprint);
  const confirm = `This board seems to be ${former}. As a new node, it gets neither that name nor its apps.`;
  return {
    cells: [
      name,
      { text: fingerprint, code: true },
      address,
      capabilities?.model ?? capabilities?.profile ?? null,
      time(since),
    ],
    actions: [
      ...(former === undefined ? [add] : [restoreAction(api, aid), { ...add, label: 'Add as a new node', confirm }]),
      changeAction(api, denyMachine, ({ reason = '' }) => ({ fingerprint, reason }), {
        label: 'Deny',
        subject: fingerprint,
        confirm: `Refuse ${name} (${fingerprint})?`,
        fields: REASON,
        danger: true,
      }),
    ],
  };
}

function requestNotice(view: CommandView, isOwn: boolean, expiry: string): Notice {
  const { id: request, phase, given, needed, waitingFor } = view;
  const grants = grantsOf(view);
  const steps = [purposeOf(view), ...grants];
  const answer = (label: string, approves: boolean): Action => ({
    label,
    method: 'answer',
    input: { request, approves },
    confirm: `${label} this request from ${requesterText(view)}?`,
    ...(approves ? { preview: () => Promise.resolve({ steps }) } : { fields: REASON, danger: true }),
  });
  const withdraw: Action = { label: 'Withdraw', method: 'ui.withdraw', input: { request }, done: 'It is withdrawn.' };
  const isOpen = phase === 'open';
  const progress = waitingFor == null ? 'It is running.' : `It waits for ${waitingFor}.`;
  const state = isOpen ? `It needs an admin's approval by ${expiry}.` : progress;
  return {
    tone: isOpen ? 'warning' : 'active',
    text: requestSentence(view),
    subject: `the request from ${requesterText(view)}: ${purposeOf(view)}`,
    next: grants.length === 0 ? state : `${state} The approval covers:`,
    ...(grants.length > 0 && { effects: grants }),
    details: [...detailsOf(view), `Request ${shortId(view)} has ${given} of ${needed} voters.`],
    actions: isOpen ? [answer('Approve', true), isOwn ? withdraw : answer('Deny', false)] : [answer('Stop', false)],
  };
}
