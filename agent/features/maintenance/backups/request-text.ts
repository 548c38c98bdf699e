import { fromStored } from './public/migrations.ts';
import * as z from 'zod';
import { access, loss, inOrderTo, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { describePolicy } from './model/history.ts';
import { describeTiming } from './model/timing.ts';
import { inheritance } from './records/inheritance.ts';
import { ANY_NODE, INHERITANCE, RECOVERY_KEY, SCHEDULES } from './model/keys.ts';
import { keyOf, schedule } from './records/registry.ts';
import { RESULTS } from './records/results.ts';

export const rules: readonly WriteRule[] = [
  onPut(SCHEDULES, schedule, (key, value, { nameOf }) => {
    if (key !== keyOf(value)) return undefined;
    const { host, path, parts = [] } = value;
    const what = parts.includes('host-paths') ? "the whole mesh and its apps' host paths" : 'the whole mesh';
    const node = host === ANY_NODE ? ANY_NODE : nameOf(host);
    return inOrderTo(`schedule a backup to ${path}`, [
      access(
        `copy ${what} to ${path} as root on ${node} ${describeTiming(value)}, keeping ${describePolicy(fromStored(value))}`,
      ),
      ...(value.excludes ?? []).map((excluded) => loss(`leave ${excluded} out of that backup`)),
    ]);
  }),
  onDelete(SCHEDULES, (key, { current }) => {
    const ended = schedule.safeParse(current(SCHEDULES + key)).data;
    return ended && [loss(`end the backups to ${ended.path}`)];
  }),
  onPut(RESULTS, z.unknown(), (key, _, { names }) => (names(SCHEDULES).includes(key) ? [] : undefined)),
  onDelete(RESULTS, (key, { names }) => (names(SCHEDULES).includes(key) ? [] : undefined)),
  onPut(INHERITANCE, inheritance, (rest, { rotation, formerMeshes }, { current }) => {
    if (rest !== '') return undefined;
    const before = inheritance.safeParse(current(INHERITANCE)).data?.formerMeshes ?? [];
    return rotation !== undefined && before.join() === formerMeshes.join()
      ? inOrderTo('change the key of the backups', [
          access('begin every backup anew under another key; the earlier generations need the old recovery key'),
        ])
      : inOrderTo("continue another mesh's backups", [
          access("encrypt all later backups with another mesh's key, and take its names over"),
        ]);
  }),
  onPut(RECOVERY_KEY, z.string(), (rest, key) =>
    rest === ''
      ? inOrderTo('set the recovery key of the backups', [
          access(`set the recovery key ${key}, whose holder can read every secret of the mesh`),
        ])
      : undefined,
  ),
];
