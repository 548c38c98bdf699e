/** `robonet update --self`: this executable replaces the installed one. Root already runs it, so it needs no signature. */
import { existsSync, rmSync } from 'node:fs';
import { createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { copyThisProgram, serviceExecutable } from '#agent/service/executable.ts';
import { requireRoot } from '#agent/service/service.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { packagedExecutablePath } from '#provisioner/target/paths.ts';
import { refuseOlder } from './install/offer.ts';
import { freshPath } from './install/place.ts';
import { askRelease } from './install/release.ts';
import { installRelease } from './install/update.ts';

export async function upgradeAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const executable = replaceableExecutable();
  if (!existsSync(executable))
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'no agent is installed', {
      next: 'Run `sudo robonet agent install`.',
    });
  const client = createClient(SOCKET_PATH);
  const from = await askRelease(executable, executable);
  const to = { version: buildIdentity.version, build: buildIdentity.build };
  refuseOlder({ ...to, signedAt: 0 }, { ...from, signedAt: 0 });
  const changed = from.build !== to.build;
  const change = `${from.version} (${from.build}) to ${to.version} (${to.build})`;
  const run = async (): Promise<undefined> => {
    if (changed) {
      output.note(`upgrading ${change}; the old agent is restored if the new one does not work`);
      try {
        copyThisProgram(freshPath(executable));
        await installRelease({ executable, from, to, client, signal, note: (text) => output.note(text) });
      } finally {
        rmSync(freshPath(executable), { force: true });
      }
    }
    output.document('update', { from, to, changed, signed: null, neighbours: [] });
    output.line(changed ? `Upgraded ${change}.` : 'nothing to do: this build is installed.');
    return undefined;
  };
  const plan = { steps: changed ? [`upgrade ${change}`] : [] };
  return runLocalChange({ plan, run }, invocation, context);
}

/** Returns the path of the service's executable. Throws unless this process may replace it. */
export function replaceableExecutable(): string {
  if (!buildIdentity.packaged)
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent runs from source', {
      next: 'Build it with `npm run build`.',
    });
  const executable = serviceExecutable();
  if (executable === packagedExecutablePath)
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'this agent belongs to the Debian package robonet', {
      next: 'Install the new package: `apt install ./robonet_….deb`.',
    });
  requireRoot();
  return executable;
}
