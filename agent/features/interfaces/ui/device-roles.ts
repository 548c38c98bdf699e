/** What a paired device may do. A node serves the page's code, so a hostile node could misuse the device's key. */
import type { Api } from '#agent/platform/contract/contract.ts';
import type { OperatorRole } from '#mesh/approvals/operators.ts';

export const DEVICE_ROLES = ['manager', 'viewer', 'admin'] as const;
export type DeviceRole = (typeof DEVICE_ROLES)[number];

/** A manager's key is a user's, so that its signature approves nothing. */
export const operatorRoleOf = (role: DeviceRole): OperatorRole => (role === 'manager' ? 'user' : role);

/** The admin methods that a manager may call. Add one only if its effect can be undone. */
export const MANAGER_METHODS: ReadonlySet<string> = new Set<keyof Api>([
  'services.check',
  'services.plan',
  'services.deploy',
  'services.source',
  'services.stop',
  'services.restart',
  'services.restart-container',
  'services.rollback',
  'services.scale',
  'volumes.restore',
  'volumes.dismiss',
  'backups.run',
  'backups.restore-app',
]);
