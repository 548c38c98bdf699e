/** The approvals feature inside the running agent. */
import { denialsFor, withDenial } from '#agent/lib/requests/denials.ts';
import { explainRequest, stagedFor } from '#agent/lib/requests/explain-request.ts';
import { requestFor } from '#agent/lib/requests/for-caller.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { encodeOperator } from '#mesh/approvals/operators.ts';
import { formatPublicKey, parsePublicKey } from '#mesh/driver/operator-key.ts';
import type { HighRiskCommand } from '#mesh/node/state/step.ts';
import type { OperatorView } from './contract.ts';
import { recordDenial, requireAdminsDenial } from './record-denial.ts';
import { dependantsIn } from '#agent/platform/inventory/item.ts';

export function start(platform: Platform): Service<'approvals'> {
  const { node, approvals } = platform;
  return {
    api: {
      'approvals.all-dependants': async (holder) => dependantsIn(await platform.inventory([], holder)),
      'approvals.preview': (command) => {
        if (command.kind === 'operation') return approvals.preview(command.operation);
        return node.approvals.preview('operator' in command ? operatorOrder(command.kind, command.operator) : command);
      },
      'approvals.losses': async ({ method, input }, context) => ({
        losses: await platform.lossesOf(method, input, context),
      }),
      'approvals.request': async (operation) => ({ request: await approvals.request(operation) }),
      'approvals.request-permit': async ({ ticket, further }) => ({
        request: await platform.permits.request(ticket, further),
      }),
      'approvals.entry': async ({ request }) => {
        const entry = await node.approvals.entry(request);
        const { bytes } = stagedFor(platform, entry);
        return {
          entry: Buffer.from(entry).toString('base64url'),
          ...(bytes && { transaction: Buffer.from(bytes).toString('base64url') }),
        };
      },
      'approvals.endorse': async ({ endorsement, denial }) => {
        const bytes = new Uint8Array(Buffer.from(endorsement, 'base64url'));
        if (denial !== undefined) {
          await requireAdminsDenial(platform, denial.request, bytes);
          await recordDenial(platform, denial.request, denial.reason);
        }
        await node.approvals.endorse(bytes);
        return null;
      },
      'approvals.denials': (_, { principal }) =>
        denialsFor(platform, principal).map((view) => requestFor(platform, principal, view)),
      'approvals.cancel': ({ request }) => node.approvals.cancel(request).then(() => null),
      'approvals.operators': async () =>
        (await node.approvals.operators()).map(({ name, role, key }) => ({ name, role, key: formatPublicKey(key) })),
      'approvals.add-operator': (operator) => node.approvals.request(operatorOrder('operator-add', operator)),
      'approvals.revoke-operator': (operator) => node.approvals.request(operatorOrder('operator-revoke', operator)),
      drill: ({ nodes, reason }) => node.drill(nodes, reason),
      'set-admission': ({ admission }) => node.setAdmission(admission),
      'set-quorum': ({ command, quorum }) => node.setQuorum(command, quorum),
      answer: async ({ request, approves, reason }) => {
        if (!approves && platform.members.self().voter) await recordDenial(platform, request);
        return withDenial(platform, await node.answerRequest(request, approves, reason));
      },
      request: async ({ request }, { principal }) =>
        requestFor(platform, principal, await explainRequest(platform, node.highRiskRequest(request))),
      policy: () => node.policy(),
      log: (_, { principal }) => {
        // The keys decrypt the arguments and reasons of requests. The signatures can be verified without them.
        const keys = principal.role === 'viewer' ? [] : node.keys.forAudit();
        return [...node.log(), ...keys].map((entry) => Buffer.from(entry).toString('base64url'));
      },
    },
    // A drill exercises approval and rollout; the step itself does nothing.
    wire: { 'turn.drill': () => new Uint8Array(0) },
  };
}

function operatorOrder(
  operation: 'operator-add' | 'operator-revoke',
  { name, role, key }: OperatorView,
): HighRiskCommand {
  return {
    kind: 'order',
    operation,
    args: encodeOperator({ name, role, key: parsePublicKey(key) }),
    targets: [],
    reason: '',
  };
}
