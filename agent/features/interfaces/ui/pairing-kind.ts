/** Defines pairing a browser as an operation: one signature covers both its record and its operator. Pure. */
import * as z from 'zod';
import { checkedOperator, type Operator } from '#agent/features/cluster/approvals/public/operators.ts';
import { isPlanned } from '#agent/features/cluster/operations/public/call-list.ts';
import { PAIRING_KIND } from '#agent/features/cluster/voters/public/pairings.ts';
import { coversRequest, signedWritesOf } from '#agent/features/maintenance/backups/public/signed-writes.ts';
import type { OperationKind } from '#agent/platform/contract/operation.ts';
import { OPERATOR_NAME } from '#mesh/approvals/operators.ts';
import { deviceView } from './contract.ts';
import { operatorRoleOf } from './device-roles.ts';
import { deviceWrite } from './records.ts';

/**
 * The input of a pairing. A node that returns after an absence reads `name`, `key` and `role` from stored signatures,
 * so those fields must never change.
 */
const newDevice = deviceView
  .pick({ key: true, role: true, isRecoveryCode: true })
  .extend({ name: z.string().regex(OPERATOR_NAME) });
export type NewDevice = z.output<typeof newDevice>;

export const operatorOf = ({ name, role, key }: NewDevice): Operator =>
  checkedOperator(name, operatorRoleOf(role), key);

export const devicePairing: OperationKind<NewDevice> = {
  name: PAIRING_KIND,
  input: newDevice,
  needsAdmin: false,
  // A pairing that was denied must not be resumed later. A new code is quickly made.
  endsOnFailure: true,
  title: ({ name }) => `pairing ${name}`,
  locks: ({ key }) => [`operator ${key}`],
  permits(device, call) {
    const record = { method: 'ui.add-device', input: { key: device.key, role: device.role } };
    return isPlanned([record, { method: 'approvals.add-operator', input: { ...operatorOf(device) } }], call);
  },
  approves: ({ key, role, isRecoveryCode = false }, request) =>
    coversRequest(signedWritesOf([deviceWrite(key, { role, isConfirmed: true, isRecoveryCode })]), request),
};
