/** Says what a high-risk command asks for in one plain phrase, and what its approval grants. Only the signed order is used. */
import { type OperationName, operationOf } from '#mesh/approvals/catalogue.ts';
import { decodeFeatureArgs } from '#mesh/approvals/feature-args.ts';
import { decodeOperator, type Operator } from '#mesh/approvals/operators.ts';
import { featureParts } from '#mesh/approvals/order-text.ts';
import type { Order } from '#mesh/approvals/request.ts';
import { fingerprintOf } from '#mesh/hcth/identity-text.ts';
import { changeOf } from './governed.ts';

export interface OrderSummary {
  /** Completes "NAME wants to …". */
  readonly summary: string;
  /** What the approval covers besides, such as rights and arguments. */
  readonly grants: readonly string[];
}

/** By command, its summary with `{nodes}` for its targets, and then what the summary does not make plain. */
const WORDINGS: Partial<Record<OperationName, readonly [summary: string, ...grants: string[]]>> = {
  drill: ['run a drill on {nodes}, which changes nothing'],
  drain: ['move all work off {nodes}'],
  undrain: ['let {nodes} take work again'],
  'agent-restart': ['restart roboNet on {nodes}'],
  reboot: ['reboot {nodes}'],
  shutdown: ['shut down {nodes}', 'leave them off until someone turns them on'],
  wipe: ['wipe {nodes}', 'erase their data, which cannot be undone'],
  'agent-push': ['install another build of roboNet on {nodes}'],
  'service-restart': ['restart a system service on {nodes}'],
  'package-update': ['install package updates on {nodes}'],
  'file-put': ['put a file on {nodes}'],
  'folder-copy': ['copy new files from a folder on {nodes}'],
  'member-leave': ['take {nodes} out of the mesh'],
  'member-remove': ['remove {nodes} from the mesh'],
  'member-close': ['close the identity of {nodes}'],
  'member-bar': ['ban {nodes} from the mesh permanently'],
  'member-convict': ['ban {nodes} for signing conflicting statements'],
  'member-unbar': ['lift the ban of {nodes}'],
  'member-settle': ['resolve the identity conflict of {nodes}'],
  'voter-add': ['give {nodes} a vote', 'let them take part in approving high-risk commands'],
  'voter-remove': ['remove the vote of {nodes}'],
};

const ROLES: Readonly<Record<Operator['role'], readonly [title: string, rights: string]>> = {
  admin: ['an admin', 'change everything, read secrets and approve requests'],
  user: ['a user', 'see the mesh and run tasks on its nodes'],
  viewer: ['a viewer', 'see the mesh'],
};

/** `nodes` names the order's targets. `detail` is its arguments in words, or null. */
export function summarizeOrder(order: Order, nodes: string, detail: string | null): OrderSummary {
  const { operation, args } = order;
  const feature = operation.startsWith('feature-') ? decodeFeatureArgs(args) : undefined;
  if (feature !== undefined) {
    const { text, fields, unseen } = featureParts(feature, nodes);
    return { summary: text, grants: [...fields, ...(unseen === undefined ? [] : [unseen])] };
  }
  const operator = operation.startsWith('operator-') ? decodeOperator(args) : undefined;
  if (operator !== undefined) {
    const [title, rights] = ROLES[operator.role];
    const key = `the key ${fingerprintOf(operator.key)}`;
    return operation === 'operator-add'
      ? { summary: `add ${operator.name} as ${title}`, grants: [`let ${key} ${rights}`] }
      : { summary: `revoke the operator ${operator.name}`, grants: [`refuse ${key} on every node`] };
  }
  const what = changeOf(order)?.kind === 'setting' ? 'change who may join' : operationOf(operation)?.what;
  const [summary, ...grants] = WORDINGS[operation] ?? [`${what ?? operation}${nodes === '' ? '' : ' for {nodes}'}`];
  return {
    summary: summary.replace('{nodes}', () => nodes),
    grants: [...grants, ...(detail === null ? [] : [detail])],
  };
}
