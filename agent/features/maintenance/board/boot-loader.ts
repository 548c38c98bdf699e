/** Reports a new boot loader that the firmware of a PC has refused. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';

/** The apt pin that excludes a refused version of shim. `exclude_refused_shim` in core/node/shell/apt.sh writes it. */
const SHIM_PIN = '/etc/apt/preferences.d/robonet-refused-shim';
/**
 * The files that record a refused boot loader, which agent/platform/system/shell/boot-pc.sh writes. `TRIED_LOADERS`
 * holds the checksum of the loaders that were tried last.
 */
const REFUSED_LOADERS = '/var/lib/robonet-system/refused-loaders';
const TRIED_LOADERS = '/var/lib/robonet-system/tried-loaders';

interface Refusal {
  /** The refused version. The owner accepts the warning for one version, so it returns for another version. */
  readonly version: string;
  readonly cause: string;
  /** The path of the file that records the refusal. While it exists, the version is not tried again. */
  readonly record: string;
}

export function refusedBootLoader(facts: FactsRoot): Refusal | undefined {
  const shim = /^Pin: version (.+)$/m.exec(facts.text(SHIM_PIN) ?? '')?.[1];
  if (shim !== undefined)
    return { version: shim, cause: `shim ${shim} refused to install with this firmware`, record: SHIM_PIN };
  if (facts.text(REFUSED_LOADERS) === null) return undefined;
  return {
    version: facts.text(TRIED_LOADERS) ?? '',
    cause: 'the firmware did not start the new shim and GRUB',
    record: TRIED_LOADERS,
  };
}

export function bootLoaderProblems(platform: Platform, facts: FactsRoot): readonly Problem[] {
  const code = 'BOOT_LOADER_REFUSED';
  const refusal = refusedBootLoader(facts);
  if (refusal === undefined) return [];
  const risk = `${platform.members.self().name} ${refusal.version}`;
  if (acceptedRisks(platform, code).includes(risk)) return [];
  return [
    {
      code,
      severity: 'warning',
      risks: [risk],
      text: `${refusal.cause}, so the earlier boot loader stays, without the new fixes`,
      ...advise`Update the PC's firmware and delete ${refusal.record}, so that the next update of packages tries again. Or keep the earlier boot loader with ${acceptance(code)}.`,
    },
  ];
}
