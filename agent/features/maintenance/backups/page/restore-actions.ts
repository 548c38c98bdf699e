/** The button that restores a mesh, or one app with its settings. A node runs the restore, and the page signs. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { Action, PanelRequest } from '#agent/platform/contract/panel.ts';
import { planOnNode } from '../public/follow-restore.ts';
import { jobOf, restoreWording, WHOLE_MESH } from '../public/restore-buttons.ts';
import { startRestore } from '../public/restore-change.ts';
import { targetFields, targetOf } from './target-form.ts';

export function restoreMeshAction(page: PanelRequest): Action {
  const { api } = page;
  return changeAction(api, startRestore, jobOf, {
    ...restoreWording(page.formatDate),
    label: 'Restore a mesh',
    submit: 'Restore',
    confirm: 'Switch off what is left of a lost mesh first.',
    form: async () => [
      ...(await targetFields(api, true)),
      { name: 'key', label: 'Recovery key', kind: 'file' },
      { name: 'app', label: 'Only this app', optional: true, advanced: true },
    ],
    async prepare(values) {
      const { path: from, node: host, credentials } = targetOf(values);
      // Only the node that a request comes through accepts its credentials.
      const runner = credentials ? (await api.call('status', {})).self.aid : host;
      const key = `${values['key']}\n${credentials ? `# target ${from}: ${JSON.stringify(credentials)}` : ''}`;
      const request = { from, app: values['app']?.trim() || undefined, replace: true };
      const { node, id } = await planOnNode(api, { node: runner, request, key });
      return `${node} ${id}`;
    },
    warnings: ({ app = '' }) => Promise.resolve(app.trim() === '' ? [WHOLE_MESH] : []),
  });
}
