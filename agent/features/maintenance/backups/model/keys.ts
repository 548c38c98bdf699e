/** The names that are needed before the feature is loaded. */
import { hash } from 'node:crypto';

/** Backups watch which services exist, without starting that feature. */
export const SERVICE_DEFINITIONS = 'services/trusted/definitions/';
export const SCHEDULES = 'approved/schedules/';
export const RECOVERY_KEY = 'approved/recovery-key';
export const INHERITANCE = 'approved/inheritance';
/** The host of a remote target that no node was chosen for. No node can have this name. */
export const ANY_NODE = 'any node';
/** Why a schedule has ended whose node was removed or has left. */
export const NODE_GONE = 'its node is no longer a member';

/** The secret with the credentials of a remote target. */
export const secretOf = (address: string): string => `backup.${hash('sha256', address).slice(0, 12)}`;
