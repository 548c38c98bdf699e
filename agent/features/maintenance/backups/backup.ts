import * as z from 'zod';
import type { StateKind } from '#agent/platform/feature.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { scheduleSettings } from './model/schemas.ts';
import { ANY_NODE, SCHEDULES, secretOf } from './model/keys.ts';
import { keyOf, Registry, toStored } from './records/registry.ts';
import { BACKUP_SCHEDULE } from './state/manifest.ts';
import { isRemoteAddress } from './storage/address.ts';

const saved = scheduleSettings.extend({ node: z.string().optional() });

const schedules: StateKind<z.infer<typeof saved>> = {
  kind: BACKUP_SCHEDULE,
  schema: saved,
  // A restored schedule runs at once, so the rest of the mesh must be restored first.
  isLast: true,
  list: (platform) => {
    const registry = new Registry(platform);
    const active = registry.schedules().filter((each) => registry.whyEnded(each) === null);
    return active.map((schedule) => {
      const { host, hostName, path } = schedule;
      const node = host === ANY_NODE ? undefined : (platform.members.get(host)?.name ?? hostName);
      const value = saved.parse({ ...schedule, node });
      return isRemoteAddress(path, true)
        ? { name: path, value, needs: [`secret ${secretOf(path)}`] }
        : { name: `${path} on ${node ?? ''}`, value };
    });
  },
  plan: async ({ value }, { api, approve, nodes, nodeFor }) => {
    const node = value.node && nodeFor(value.node);
    const known = (await api.call('backups.list', {})).find(({ host, path }) => host === node && path === value.path);
    if (known?.schedule != null) return undefined;
    const what = value.parts?.includes('host-paths') === true ? "the mesh and its apps' host paths" : 'the mesh';
    const { node: _former, ...settings } = value;
    const host = nodes.find(({ name }) => name === node)?.aid ?? ANY_NODE;
    const schedule = { ...settings, host, hostName: node ?? ANY_NODE };
    return {
      writes: [{ key: `backups/${SCHEDULES}${keyOf(schedule)}`, value: toStored(schedule), except: ['author'] }],
      grants: [
        `a copy of ${what} to ${value.path} every ${formatLimit(value.everyMs)}, as root on ${node ?? ANY_NODE}`,
      ],
      apply: () => api.call('backups.schedule', { ...value, node }).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [schedules];
