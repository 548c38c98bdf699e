/** Looks up what features declare, loading as few contracts as possible. */
import type { Contract } from '#agent/platform/contract/contract.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { catalogue } from '#core/errors/catalogue.ts';
import type { FaultEntry } from '#core/errors/fault-entry.ts';
import { featuresFor } from '#agent/platform/feature-names.ts';

type NamedSection = Exclude<keyof Contract, 'settings'>;

interface Declaration<Section extends NamedSection> {
  readonly feature: Feature;
  readonly spec: NonNullable<Contract[Section]>[string];
}

const contracts = new WeakMap<Feature, Contract>();

export async function contractOf(feature: Feature): Promise<Contract> {
  const contract = contracts.get(feature) ?? (await feature.contract?.())?.contract ?? {};
  contracts.set(feature, contract);
  return contract;
}

/** A prefixed name identifies its feature; an unprefixed one is searched for in list order. */
export async function findDeclaration<Section extends NamedSection>(
  features: readonly Feature[],
  section: Section,
  name: string,
): Promise<Declaration<Section> | undefined> {
  for (const feature of featuresFor(features, name)) {
    const specs = (await contractOf(feature))[section];
    if (specs !== undefined && Object.hasOwn(specs, name))
      return { feature, spec: specs[name] as Declaration<Section>['spec'] };
  }
  return undefined;
}

export async function allErrors(features: readonly Feature[]): Promise<Readonly<Record<string, FaultEntry>>> {
  const declared = (await Promise.all(features.map(contractOf))).flatMap(({ errors = {} }) => Object.values(errors));
  return { ...catalogue, ...Object.fromEntries(declared.map((error) => [error.code, error])) };
}
