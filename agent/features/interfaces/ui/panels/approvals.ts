/** Machines that ask to join, and high-risk requests. */
import { shortId } from '#agent/features/cluster/approvals/public/approval.ts';
import type { Action, Table } from '#agent/platform/contract/panel.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { AdmissionRequest } from '#mesh/node/state/views.ts';
import { confirmAction } from './add-node.ts';
import { type CorePanel, type Snapshot, time } from './shared.ts';

const REASON = [{ name: 'reason', label: 'Reason', optional: true }];

export function waitingCount({ status }: Snapshot): number {
  return status.requests.length + status.approvals.filter(({ phase }) => phase === 'open').length;
}

export const approvalsPanel: CorePanel = {
  id: 'approvals',
  title: 'Approvals',
  badge: waitingCount,
  async load({ status: { requests, approvals, pending } }) {
    const others = pending.filter((board) => !requests.some(({ fingerprint }) => fingerprint === board.fingerprint));
    const unjoined: Table = {
      kind: 'table',
      title: 'Machines that have not asked to join',
      columns: ['Name', 'Fingerprint', 'Address', 'Hardware', 'Reason'],
      rows: others.map(({ name, fingerprint, address, model, reason }) => ({
        cells: [name, { text: fingerprint, code: true }, address, model, reason],
      })),
      empty: '',
    };
    return [
      waitingMachines(requests),
      {
        kind: 'table',
        title: 'High-risk requests',
        columns: ['Request', 'Command', 'Asked by', "Requester's reason", 'State', 'Expires'],
        rows: approvals.map(requestRow),
        empty: 'No request is waiting. `robonet audit` lists earlier ones.',
      },
      ...(others.length === 0 ? [] : [unjoined]),
    ];
  },
};

export function waitingMachines(requests: readonly AdmissionRequest[]): Table {
  return {
    kind: 'table',
    title: 'Waiting machines',
    columns: ['Name', 'Fingerprint', 'Address', 'Hardware', 'Asked'],
    rows: requests.map(machineRow),
    empty: 'No machine is waiting. Run `robonet join` on one to add it.',
  };
}

function machineRow({ name, fingerprint, address, capabilities, since }: AdmissionRequest): Table['rows'][number] {
  return {
    cells: [
      name,
      { text: fingerprint, code: true },
      address,
      capabilities?.model ?? capabilities?.profile ?? null,
      time(since),
    ],
    actions: [
      confirmAction(name, fingerprint),
      {
        label: 'Deny',
        method: 'deny',
        input: { fingerprint, reason: '' },
        confirm: `Refuse ${name} (${fingerprint})?`,
        done: `${name} is refused.`,
        fields: REASON,
        danger: true,
      },
    ],
  };
}

function requestRow(view: CommandView): Table['rows'][number] {
  const { id, what, by, reason, phase, given, needed, waitingFor, expiresAt } = view;
  const answer = (label: string, approves: boolean): Action => ({
    label,
    method: 'answer',
    input: { request: id, approves },
    confirm: `${label} this request from ${by.name}: ${what}?`,
    ...(approves ? {} : { fields: REASON, danger: true }),
  });
  const isOpen = phase === 'open';
  const state = isOpen ? `${given} of ${needed} approvals` : waitingFor == null ? 'running' : `waits for ${waitingFor}`;
  return {
    cells: [
      { text: shortId(view), code: true },
      what,
      by.name,
      reason || null,
      { text: state, tone: isOpen ? 'warning' : 'active' },
      time(isOpen ? expiresAt : null),
    ],
    actions: isOpen ? [answer('Approve', true), answer('Deny', false)] : [answer('Stop', false)],
  };
}
