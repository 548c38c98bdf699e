/** The owner's confirmation to install a PC: one approved record, which names the disk. */
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { fitDisks } from '../public/pc-disks.ts';
import { CONFIRMED_PCS, type PcConfirmation, type PcView } from '../public/pcs.ts';

export interface Installing {
  readonly mac: string;
  /** The digest of the disk to install on, or null to withdraw the confirmation. */
  readonly disk: string | null;
}

/**
 * Requests that the owner's confirmation to install a PC be stored or withdrawn. Returns the ID of the request to
 * approve.
 */
export async function requestInstallation(
  { store, clock }: Platform,
  { mac, disk: digest }: Installing,
  { pcs, holders, by }: { readonly pcs: readonly PcView[]; readonly holders: string[]; readonly by: Principal },
): Promise<string> {
  const key = CONFIRMED_PCS + mac;
  if (digest === null)
    return (await store.as(by).requestApproval({ writes: [{ kind: 'delete', key }] }, `do not install ${mac}`)).request;
  const pc = pcs.find((each) => each.mac === mac);
  const [disk, twin] = fitDisks(pc?.disks ?? []).filter((each) => each.digest === digest);
  if (pc === undefined || disk === undefined || twin !== undefined)
    throw new Fault(ERROR_CODE.noMachineWithFingerprint, `no PC ${mac} is listed with exactly one such disk`, {
      next: 'Start it from the network, and choose from its present disks.',
    });
  const value: PcConfirmation = { model: pc.model, disk, at: clock.wall(), holders };
  return (await store.as(by).requestApproval({ writes: [{ kind: 'put', key, value }] }, `install ${mac}`)).request;
}
