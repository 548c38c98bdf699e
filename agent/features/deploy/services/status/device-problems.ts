/** The problems of services whose devices are missing, or cannot be told apart. */
import { basename } from 'node:path';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { absenceOf } from '../cluster/local-devices.ts';
import type { Parts } from '../cluster/parts.ts';
import type { NodeReport } from '../public/schemas.ts';
import { describeWithheld } from '../public/state-words.ts';
import { withholdsFrontend } from '../cluster/serving.ts';

/** Returns the problem of a service that cannot run at all without `device`. Undefined if no device is given. */
export function missingDevice(name: string, device: string | undefined): Problem | undefined {
  return device === undefined ? undefined : unplugged(name, device);
}

/** Returns the wording for a service whose node is offline while no other node has its hardware device. */
export function outOfReach(
  name: string,
  host: string,
  device: string,
): Pick<Problem, 'next' | 'remedies' | 'summary' | 'text'> {
  return {
    text: `service ${name} is out of reach, and may still be running on ${host}`,
    summary: `out of reach, and may still be running on ${host}`,
    next: `Bring ${host} back. If it has failed, plug ${device} into another node, and confirm the move that is then offered here.`,
    remedies: [],
  };
}

/** Returns the problems about missing and ambiguous devices of a replica that has started on this node. */
export function deviceProblems(parts: Parts, replica: NodeReport['replicas'][number]): readonly Problem[] {
  const { name, version, withheld = [], page } = replica;
  const spec = parts.records.placementOf(name).versions[version];
  if (spec === undefined) return [];
  const isOnlyReplica = parts.nodes.replicasOf(name).length <= 1;
  const missing = Array.from(
    Map.groupBy(withheld, ({ device }) => device),
    ([device, waiting]): Problem => ({
      ...unplugged(name, device),
      subject: `${name} ${device}`,
      service: name,
      text: `service ${name} runs in part: ${describeWithheld(waiting)}`,
      explains: [fact('serving', name)],
      isOutage: isOnlyReplica && withholdsFrontend(spec, waiting, page?.port),
    }),
  );
  const ambiguous = parts.devices.ambiguousNames(spec).map(({ name: device, choices }): Problem => ({
    code: 'SERVICE_DEVICE_AMBIGUOUS',
    severity: 'warning',
    subject: `${name} ${device}`,
    service: name,
    text: `service ${name} may use the wrong device: the name ${device} fits ${String(choices.length)} attached devices`,
    next: `Unplug the one that it must not use, or name the right one in the app: ${choices.join(' or ')}.`,
  }));
  return [...missing, ...ambiguous];
}

function unplugged(name: string, device: string): Problem {
  const summary = absenceOf(device);
  const text = `service ${name} does not run: ${summary}`;
  const next =
    'Plug it in; the service then starts by itself. If you have replaced the device, name the new one in the app.';
  const plain = {
    headline: `The device ${basename(device)} is not plugged in`,
    data: 'Nothing from that device is recorded meanwhile.',
    step: 'Plug it in. The app then starts by itself.',
  };
  return { code: 'SERVICE_FAILING', severity: 'critical', subject: name, text, summary, next, plain };
}
