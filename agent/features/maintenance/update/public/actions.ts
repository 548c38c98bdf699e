/** The page's buttons for releases. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, ActionContext, Field, Values } from '#agent/platform/contract/panel.ts';
import { type Source, source as sourceSchema } from './schemas.ts';
import { startUpdate } from './start-change.ts';
import { cancelUpdate } from './schedule-changes.ts';

/**
 * Returns the button that starts an update of roboNet. Without a source, the dialog asks for an address. Nothing is
 * fetched before the preview.
 */
export function startUpdateAction(api: ActionContext['api'], source: Source | undefined, url?: string): Action {
  const form = async (): Promise<readonly Field[]> => {
    const { channel, defaultUrl } = await api.call('update.status', {});
    return [{ name: 'url', label: 'Address of the release', value: url ?? channel?.url ?? defaultUrl ?? '' }];
  };
  const sourceOf = (values: Values): Source => source ?? { url: values['url']?.trim() ?? '' };
  return changeAction(api, startUpdate, (values) => ({ source: sourceOf(values) }), {
    label: 'Update roboNet',
    submit: 'Update',
    subject: JSON.stringify(source ?? url ?? ''),
    ...(source === undefined && { form }),
    after: ({ message }) => ({ message: `${message} You can close this page.`, link: { panel: 'releases' } }),
  });
}

/**
 * Returns the button for a remedy that starts an update. Any node can report a remedy, so its address is shown before
 * it is contacted.
 */
export function retryUpdateAction(api: ApiCaller, input: unknown): Action | undefined {
  const { data } = sourceSchema.safeParse(input);
  if (data === undefined) return undefined;
  return 'url' in data ? startUpdateAction(api, undefined, data.url) : startUpdateAction(api, data);
}

export function cancelUpdateAction(api: ApiCaller): Action {
  return changeAction(api, cancelUpdate, {}, { label: 'Cancel the update' });
}
