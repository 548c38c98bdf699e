import {
  access,
  change,
  loss,
  inOrderTo,
  onDelete,
  onPut,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { author, grant } from './model/schemas.ts';
import { installation, KEYS } from './storage/records.ts';

export const rules: readonly WriteRule[] = [
  onPut(KEYS.installations, installation, (name, { releases: [{ manifest }], nodes }, { nameOf }) =>
    inOrderTo(`install the plugin ${name}`, [
      change(`install the plugin ${name} ${manifest.version} on ${nodes.map(nameOf).join(', ')}`),
    ]),
  ),
  onPut(KEYS.grants, grant, (id, { key, tier, permissions, nodes }, { names, after, nameOf }) => {
    const name = names(KEYS.installations).find((each) => {
      const installed = installation.parse(after(KEYS.installations + each));
      return id === `${installed.id}/${installed.releases[0].digest}`;
    });
    if (name === undefined) return undefined;
    const plugin = `the plugin ${name} (tier ${String(tier)}, ${key === '' ? 'unsigned' : `signed by ${key}`})`;
    return inOrderTo(`install the plugin ${name}`, [
      access(`give ${plugin} on ${nodes.map(nameOf).join(', ')}: ${permissions.join(', ') || 'no permissions'}`),
    ]);
  }),
  onDelete(KEYS.grants, (id, { current }) => {
    const { version } = grant.parse(current(KEYS.grants + id));
    return [change(`end the permissions that were approved for version ${version} of a plugin`)];
  }),
  onPut(KEYS.authors, author, (_key, { name, key, status }) => [
    status === 'revoked'
      ? loss(`stop all plugins by ${name} (${key})`)
      : access(`trust plugins by ${name} (${key}) as ${status}`),
  ]),
];
