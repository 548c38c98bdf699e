import { allowAbsence } from './public/absence-change.ts';
import { admitMachine, admitSuccessor, denyMachine, invite, revokeInvitation } from './public/admission-changes.ts';
import { leaveMesh } from './leave-change.ts';
import { closeNode, forgetNode } from './public/removal-changes.ts';

export const changes = [
  invite,
  revokeInvitation,
  admitMachine,
  admitSuccessor,
  denyMachine,
  forgetNode,
  closeNode,
  leaveMesh,
  allowAbsence,
];
