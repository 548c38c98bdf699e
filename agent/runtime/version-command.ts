/** `robonet version`. */
import { buildIdentity } from '#core/node/build-identity.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { MESH_VERSION } from '#mesh/wire/mesh-version.ts';

export function showVersion(_invocation: Invocation, { output }: VerbContext): undefined {
  const { version, build, packaged } = buildIdentity;
  output.document('version', {
    version,
    build,
    packaged,
    meshVersion: MESH_VERSION,
    node: process.versions.node,
    arch: process.arch,
    platform: process.platform,
  });
  output.line(
    `robonet ${version} (build ${build}, ${process.platform}-${process.arch}, Node ${process.versions.node})`,
  );
  return undefined;
}
