import { volumeTitle } from '#agent/features/deploy/services/public/volume-names.ts';
import { FILE_VOLUME_PREFIX } from '#agent/features/deploy/volumes/public/support.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import * as z from 'zod';
import { conditionOfStop, stopAndWait } from '#agent/features/deploy/services/public/changes.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import { appNamed } from './named-app.ts';
import { renameApp } from './rename-change.ts';
import { describeReturnedFiles } from './returned-files.ts';

export const removeApp = defineChange({
  name: 'apps.down',
  summary: 'Stop and remove an app. Its data stays.',
  method: 'services.stop',
  input: z.strictObject({ name: z.string() }),
  async plan({ name }, { api }) {
    const { spec, updatedBy } = appNamed(await api.call('services.list', {}), name);
    const volumes = Object.keys(spec.volumes ?? {});
    const kept = volumes.length === 0 ? '' : `, and keep ${listOf(volumes.map((each) => `its ${volumeTitle(each)}`))}`;
    return {
      steps: [`stop and remove ${name}${await conditionOfStop(api, name)}${kept}`],
      warnings: updatedBy === undefined ? [] : [`Removing ${name} also ends its unattended updates.`],
      resolved: { volumes },
    };
  },
  async run({ volumes }, context) {
    const { name } = context.input;
    const { unconfirmed, skipped } = await stopAndWait(name, context);
    const kept = ` Its volumes stay for the next \`robonet app up\`; \`robonet volume remove ${name}\` deletes them.`;
    const hasFiles = volumes.some((volume) => volume.startsWith(FILE_VOLUME_PREFIX));
    const own = hasFiles ? await context.api.call('volumes.folders', { service: name }).catch(ignoreFault) : undefined;
    const removed = `Removed ${name}.${volumes.length === 0 ? '' : kept}`;
    const message = [removed, ...describeReturnedFiles(own?.folders ?? [])].join(' ');
    return { message, skipped, result: { name, volumes, unconfirmed } };
  },
});

export const changes = [removeApp, renameApp];
