/** Remedies that many features share. Each is a command in the terminal, and has a page or a button on the web page. */
import { listing } from '#core/errors/advice.ts';
import type { RemedyPage } from '#core/errors/remedy.ts';
import { type Remedy, remedy } from './remedy.ts';

/** The checklist, which has the forms for backups and alert receivers. */
export const SETUP_PAGE = { panel: 'setup', title: 'Set-up' };

export const pageOfNode = (name: string): RemedyPage => ({ panel: 'nodes', item: name, title: name });

export const STATUS = listing('status');

/** Checks the node with this name. */
export const doctorOn = (node: string): Remedy => remedy('reads', 'doctor', ['support.check', { node }], { node });

export const rebootOf = (node: string): Remedy =>
  remedy('repairs', `reboot --on ${node}`, ['act', { action: 'reboot', on: [node] }], { role: 'admin-key' });

/** Removes a node from the mesh. `assumesOff` names the nodes that must be switched off or lost. */
export const forgetRemedy = (node: string, assumesOff: readonly string[] = [node]): Remedy =>
  remedy('discards', `node forget ${node}`, ['forget', { node }], { role: 'admin-key', assumesOff });

export const verifyRemedy = (node: string): Remedy =>
  remedy('repairs', `node verify ${node}`, ['access.verify', { node }], { role: 'admin-key' });

export const serviceDetails = (name: string): Remedy =>
  remedy('reads', `service list ${name}`, ['services.list', { name }]);

export const operationProgress = (id: string): Remedy =>
  remedy('reads', `operations follow ${id}`, null, {
    role: 'user',
    page: { panel: 'operations', title: 'Operations' },
  });

export const cancelOperation = (id: string): Remedy =>
  remedy('dismisses', `operations cancel ${id}`, ['operations.cancel', { id }]);
