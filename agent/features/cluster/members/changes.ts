import { allowAbsence } from './public/absence-change.ts';
import { admitMachine, admitSuccessor, denyMachine, invite, revokeInvitation } from './public/admission-changes.ts';

export const changes = [invite, revokeInvitation, admitMachine, admitSuccessor, denyMachine, allowAbsence];
