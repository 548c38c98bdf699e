/** Remedies that many features share. Each is a command in the terminal, and has a page or a button on the web page. */
import type { RemedyPage } from '#core/errors/remedy.ts';
import { pageRemedy, type Remedy, remedy } from './remedy.ts';

/** The checklist, which has the forms for backups and alert receivers. */
export const SETUP_PAGE = { panel: 'setup', title: 'Set-up' };

export const pageOfNode = (name: string): RemedyPage => ({ panel: 'nodes', item: name, title: name });

export const STATUS = pageRemedy('status', { panel: 'apps', title: 'Apps' });

export const UPDATE_EVERYWHERE = remedy('repairs', 'update --everywhere', ['update.start', {}], { role: 'admin-key' });

/** Checks the node with this name. */
export const doctorOn = (node: string): Remedy => remedy('reads', 'doctor', ['support.check', { node }], { node });

export const rebootOf = (node: string): Remedy =>
  remedy('repairs', `reboot --on ${node}`, ['act', { action: 'reboot', on: [node] }], { role: 'admin-key' });
