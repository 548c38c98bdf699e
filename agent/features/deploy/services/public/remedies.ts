/** The remedies that the problems of an app share with the errors of its deployments. */
import { type Advice, advise } from '#core/errors/advice.ts';
import { type Remedy, remedy } from '#agent/platform/health/remedy.ts';

export const appLog = (name: string): Remedy =>
  remedy('reads', `app logs ${name}`, ['services.logs', { name }], { role: 'user' });

export const startApp = (name: string): Remedy =>
  remedy('repairs', `app start ${name}`, ['services.deploy', { name, target: { kind: 'start' } }]);

/** Keeps the present version. After an update was undone, a rollback only clears the problem. */
export const keepVersion = (name: string, role: Remedy['role'] = 'admin'): Remedy =>
  remedy('dismisses', `app rollback ${name}`, ['services.deploy', { name, target: { kind: 'rollback' } }], { role });

/**
 * Returns to the version that ran before a failed update. It names no version or snapshot: the agent takes both from
 * its record of that update.
 */
export function goBack(name: string, withData: boolean, role: Remedy['role'] = 'admin'): Remedy {
  return remedy(
    withData ? 'discards' : 'repairs',
    `app rollback ${name}${withData ? ' --with-data' : ''}`,
    ['services.deploy', { name, target: { kind: 'rollback', withData } }],
    { role },
  );
}

/** Returns the owner's choices after an update has failed and its data was kept. */
export function choiceOfData(withPresentData: Remedy, withEarlierData: Remedy): Advice {
  return advise`To run the earlier version on the present data, run ${withPresentData}. To return to the data from before the update, and set the newer data aside, run ${withEarlierData}. Or deploy a corrected version.`;
}

export const appHistory = (name: string): Remedy =>
  remedy('reads', `app history ${name}`, ['services.history', { name }]);

export const SPREAD_APPS = remedy('repairs', 'app spread', ['services.spread', {}], { role: 'admin-key' });
