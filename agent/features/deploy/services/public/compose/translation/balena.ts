/** Translates the labels with which a balena project requests access to parts of its machine. */
import { child, entriesOf, type Field, textOf } from '#agent/lib/compose/field.ts';
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import type { Draft } from './draft.ts';

const PREFIX = /^io\.(?:balena|resin)\./;

const writable = (source: string, target = source): ContainerMount => ({ type: 'host', source, target });
const readOnly = (source: string): ContainerMount => ({ type: 'host', source, target: source, readOnly: true });

/** The mounts that each balena label requests. They are host paths, so each needs approval. */
const MOUNTS = new Map([
  ['features.dbus', [writable('/run/dbus', '/host/run/dbus')]],
  ['features.kernel-modules', [writable('/lib/modules')]],
  ['features.firmware', [writable('/lib/firmware')]],
  ['features.sysfs', [writable('/sys')]],
  ['features.procfs', [writable('/proc')]],
  ['features.journal-logs', ['/var/log/journal', '/run/log/journal', '/etc/machine-id'].map(readOnly)],
]);

const OTHER_BUS =
  "this mounts the node's D-Bus, which may lack services of balenaOS such as NetworkManager and ModemManager";

const ADVICE = new Map([
  ['features.supervisor-api', 'there is no balena supervisor, so BALENA_SUPERVISOR_ADDRESS is not set'],
  ['features.balena-api', 'there is no balenaCloud, so BALENA_API_KEY is not set'],
  ['features.balena-socket', 'there is no engine socket, so the container cannot control others'],
  ['features.gpu', 'list the device files of the GPU under `devices`'],
  ['features.extra-firmware', 'install the firmware on the node'],
  ['update.strategy', 'a node downloads the new images, and then replaces the changed containers'],
]);

/**
 * Returns the mounts that a service's balena labels request, each with its label. Warns about every other balena label.
 */
export function balenaMountsOf(draft: Draft, service: Field): (readonly [Field, ContainerMount])[] {
  const labels = entriesOf(child(service, 'labels')).filter(([label]) => PREFIX.test(label));
  if (labels.length > 0 && child(service, 'restart') === undefined)
    draft.findings.warn(
      'balenaRestart',
      service.at,
      'unlike on balena, a container that exits stays down; add `restart: always`',
    );
  return labels.flatMap(([label, field]) => {
    draft.take(field);
    const name = label.replace(PREFIX, '');
    const mounts = MOUNTS.get(name);
    if (/^(?:0|false|off)$/i.test(textOf(field))) return [];
    if (mounts !== undefined && /^(?:1|true|on)$/i.test(textOf(field))) {
      if (name === 'features.dbus') draft.findings.warn('balenaBus', field.at, OTHER_BUS);
      return mounts.map((mount) => [field, mount] as const);
    }
    const advice = mounts === undefined ? (ADVICE.get(name) ?? 'it has no equivalent') : "set it to '1'";
    draft.findings.warn('balenaLabel', field.at, `the label ${label} is not applied: ${advice}`);
    return [];
  });
}
