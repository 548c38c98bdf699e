import * as z from 'zod';
import { access, loss, inOrderTo, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { pendingInvitationKey, remoteInvitationKey, remoteNodeKey, unmarkedNodeKey } from '#mesh/admission/remote.ts';
import { ownKey } from './public/remote-mark.ts';

const MARKED = ownKey(remoteNodeKey(''));
const UNMARKED = ownKey(unmarkedNodeKey(''));
const INVITATIONS = ownKey(remoteInvitationKey(''));

/**
 * Returns a rule that treats a deletion under `prefix` as bookkeeping, but only if the same transaction writes that
 * name under `put`.
 */
const deletionBeside = (prefix: string, put: string): WriteRule =>
  onDelete(prefix, (name, { names, after }) =>
    names(put).includes(name) && after(put + name) === true ? [] : undefined,
  );

export const rules: readonly WriteRule[] = [
  onPut(MARKED, z.literal(true), (node, _, { nameOf }) =>
    inOrderTo(`make ${nameOf(node)} a remote device`, [
      loss(`make ${nameOf(node)} a remote device, which keeps only its own apps and erases its stored files`),
    ]),
  ),
  onPut(UNMARKED, z.literal(true), (node, _, { nameOf }) =>
    inOrderTo(`make ${nameOf(node)} an ordinary member`, [
      access(`make the remote device ${nameOf(node)} an ordinary member, which can get the mesh's keys and data`),
    ]),
  ),
  onPut(INVITATIONS, z.literal(true), (id) =>
    inOrderTo('invite remote devices', [
      access(
        `make each machine with the invitation ${id} a remote device, which gets the passwords of its global apps`,
      ),
    ]),
  ),
  deletionBeside(MARKED, UNMARKED),
  deletionBeside(UNMARKED, MARKED),
  deletionBeside(ownKey(pendingInvitationKey('')), INVITATIONS),
];
