/** What a paired browser may do. A node serves the page's code, so a hostile node could misuse the browser's key. */
import type { Api } from '#agent/platform/contract/contract.ts';
import type { OperatorRole } from '#mesh/approvals/operators.ts';

export const DEVICE_ROLES = ['manager', 'viewer', 'admin'] as const;
export type DeviceRole = (typeof DEVICE_ROLES)[number];

export const roleNamed = (typed: string | undefined): DeviceRole =>
  DEVICE_ROLES.find((each) => each === typed) ?? 'manager';

/**
 * Returns the operator role of a paired browser's key. A manager's key has the role `user`, so that its signature
 * approves nothing.
 */
export const operatorRoleOf = (role: DeviceRole): OperatorRole => (role === 'manager' ? 'user' : role);

/** The admin methods that a manager may call. Add one only if its effect can be undone. */
const MANAGER_METHODS: readonly (keyof Api)[] = [
  'services.check',
  'services.plan',
  'services.deploy',
  'services.source',
  'services.stop',
  'services.await-stop',
  'services.restart',
  'services.restart-container',
  'services.rollback',
  'services.run-schedule',
  'services.scale',
  'services.set-on-node',
  'volumes.restore',
  'volumes.take-snapshot',
  'volumes.dismiss',
  'volumes.files',
  'volumes.read-file',
  'volumes.write-file',
  'backups.run',
  'backups.dates',
  'backups.restore-app',
  'status.accept',
];

/**
 * The methods that a paired browser may call beyond those of its key's operator role. An admin needs `repair-quorum`
 * because a browser has no terminal on a node.
 */
export const DEVICE_METHODS: Readonly<Record<DeviceRole, readonly (keyof Api)[]>> = {
  viewer: [],
  manager: MANAGER_METHODS,
  admin: ['repair-quorum'],
};

export const RIGHTS: Readonly<Record<DeviceRole, string>> = {
  viewer: 'A viewer can look, and change nothing.',
  manager:
    'A manager runs apps, files and backups. It may change each app that has no grant and is not reserved, and so could obtain its passwords.',
  admin:
    "An admin device can do and approve everything. The nodes supply the page's code, so one compromised node could use this device to take over the mesh.",
};
