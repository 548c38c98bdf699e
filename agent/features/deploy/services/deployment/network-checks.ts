/** What a deployment from Compose files must ask or refuse about its networks. */
import { lansOf } from '#agent/features/deploy/ingress/public/lans.ts';
import { questionsIn } from '#agent/lib/compose/warnings.ts';
import type { Containers } from '#agent/platform/workloads/container-spec.ts';
import { Fault } from '#core/errors/fault.ts';
import { errors } from '../public/compose/errors.ts';
import { readStoredSource } from '../public/compose/read-source.ts';
import type { AppSource } from '../public/source.ts';
import type { Draft } from './draft.ts';
import { earlierSourceOf } from './earlier-source.ts';

/** Asks about each loss, such as that of a proxy's route, that the deployed files did not have already. */
export async function askAboutLosses(draft: Draft, source: AppSource, losses: readonly string[]): Promise<void> {
  const { name, current, effects } = draft;
  const earlier = losses.length === 0 || current === undefined ? undefined : await earlierSourceOf(draft);
  // The new source supplies the private files.
  const whole = earlier && { ...source, ...earlier, files: { ...source.files, ...earlier.files } };
  const accepted = whole === undefined ? [] : questionsIn(readStoredSource(name, whole, []).findings.warnings);
  for (const text of losses.filter((each) => !accepted.includes(each)))
    effects.push({ kind: 'address', level: 'confirm', subject: name, text: `In ${name}, ${text}.` });
}

/** Throws for a fixed address of the LAN, which is meant for other machines. A file does not name an external network's driver. */
export function refuseLanAddresses(containers: Containers, lans = lansOf()): void {
  for (const [container, { addresses = [] }] of Object.entries(containers))
    for (const { network, address, subnet } of addresses)
      if (subnet === undefined && lans.some((lan) => lan.contains(address)))
        throw new Fault(
          errors.invalidComposeFile,
          `${container} has the address ${address} of your LAN on the network ${network}, but other machines would not reach it there`,
          { next: 'Remove that address, publish the ports, and write it as `publish: {address: …}` under x-robonet.' },
        );
}
