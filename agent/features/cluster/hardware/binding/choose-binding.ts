/**
 * Chooses the binding of a new identity, or computes that of an existing one. `auto` applies only to new identities. An existing identity names its kind;
 * otherwise a TPM that appears late after boot would make a good node look like a copy.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { BindingKind, HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { readRecord } from '#agent/lib/facts/machine.ts';
import { otpBinding } from './otp-binding.ts';
import { noBinding, softBinding } from './soft-binding.ts';
import { tpmBinding } from './tpm-binding.ts';
import type { Unavailable } from './unavailable.ts';

/** The values of `hardware_binding` in config.yaml. */
export type BindingPolicy = 'auto' | BindingKind;

/** The binding, and one sentence that explains the choice. */
export interface BindingChoice {
  readonly binding: HardwareBinding;
  readonly reason: string;
}

/** Where bindings come from. */
export interface BindingSources {
  readonly root: FactsRoot;
  readonly crypto: CryptoPort;
  /**
   * The path of the TPM device or socket. If absent, the machine's own TPM is used, or none if the hardware facts come
   * from a staged folder.
   */
  readonly tpmPath?: string;
  /** The digest of an existing identity's binding. */
  readonly digest?: Uint8Array | undefined;
}

const TPM_PATH = '/dev/tpmrm0';

/**
 * Returns the hardware binding for a policy, with the reason. Throws RN-AGENT-060 if the named kind is unavailable;
 * `auto` always succeeds.
 */
export async function chooseBinding(policy: BindingPolicy, sources: BindingSources): Promise<BindingChoice> {
  if (policy !== 'auto') return named(policy, sources);
  const record = readRecord(sources.root);
  const tried: string[] = [];
  for (const kind of ['tpm', 'otp'] as const) {
    const answer = await compute(kind, sources);
    if (!('unavailable' in answer))
      return {
        binding: answer,
        reason: `bound to the ${kind === 'tpm' ? 'TPM' : 'OTP device key'}, the strongest binding available`,
      };
    tried.push(answer.unavailable);
  }
  if (record.virtualisation === 'container')
    return {
      binding: noBinding,
      reason: 'not bound: a container has no hardware of its own, and its address changes when it is recreated',
    };
  const soft = softBinding(sources.crypto, record);
  if ('unavailable' in soft) return { binding: noBinding, reason: `not bound: ${soft.unavailable}` };
  return { binding: soft, reason: `bound to the ${[...soft.facts.keys()].join(', ')} (${tried.join('; ')})` };
}

async function named(kind: BindingKind, sources: BindingSources): Promise<BindingChoice> {
  const answer = await compute(kind, sources);
  if ('unavailable' in answer)
    throw new Fault(
      ERROR_CODE.hardwareBindingUnavailable,
      `hardware binding "${kind}" is not possible: ${answer.unavailable}`,
    );
  return {
    binding: answer,
    reason: kind === 'none' ? 'not bound, as configured' : `bound by "${kind}", as configured`,
  };
}

async function compute(
  kind: BindingKind,
  { root, crypto, tpmPath, digest }: BindingSources,
): Promise<HardwareBinding | Unavailable> {
  switch (kind) {
    case 'none':
      return noBinding;
    case 'soft':
      return softBinding(crypto, readRecord(root), digest);
    case 'otp':
      return otpBinding(crypto, root);
    case 'tpm': {
      const path = tpmPath ?? (root.staged || !root.exists(TPM_PATH) ? null : TPM_PATH);
      return path === null ? { unavailable: 'there is no TPM 2.0' } : tpmBinding(crypto, path);
    }
  }
}
