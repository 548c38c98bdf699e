/** Refuses an `external` volume that does not exist, as Docker does. Its owner expects data in it. */
import { errors } from '../public/compose/errors.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { existingVolumes } from './data-effects.ts';
import type { Draft } from './draft.ts';
import type { Translation } from './source.ts';

export async function requireExternalVolumes(draft: Draft, { app }: Translation): Promise<void> {
  const { name, current, acting, imports } = draft;
  if (app.externalVolumes.size === 0) return;
  const existing = await existingVolumes(acting, name, [app.spec]);
  for (const [volume, externalName] of app.externalVolumes) {
    const isDeployed = current?.volumes?.[volume] !== undefined;
    if (existing.has(volume) || isDeployed || imports.some((each) => each.volume === volume)) continue;
    throw new Fault(errors.invalidComposeFile, `the external volume ${externalName} does not exist in ${name}`, {
      next: advise`${inTerminal(`Bring Docker's data with \`--from-docker\`, or create the volume with \`robonet volume import ${name}/${volume} FOLDER\`.`)} To start with an empty volume, remove \`external\`. Two apps cannot share a volume; mount a folder of a node in both instead.`,
    });
  }
}
