/** Creates the mesh's local certificate authority, from a command. */
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { seal } from '#agent/features/security/secrets/public/envelope.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { AUTHORITY_SECRET as name, LOCAL_DOMAINS } from './https.ts';

/** Returns its certificate as PEM. With `replace`, every device must install the new one. */
export async function ensureLocalAuthority(
  client: AgentClient,
  context: VerbContext,
  replace = false,
): Promise<string> {
  const { signal } = context;
  const { local, keyNodes } = await client.call('ingress.https', {}, { signal });
  if (local !== null && !replace) return local.certificate;
  const readers = await client.call('secrets.readers', { name, nodes: keyNodes }, { signal });
  const { constrainedAuthority } = await import('#agent/platform/http/certificate.ts');
  const { cert, key } = constrainedAuthority(LOCAL_DOMAINS);
  const stored = await client.call('secrets.set', { name, envelope: seal(name, cert + key, readers) });
  await approved(client, { ...stored, value: null }, context);
  const enabled = await client.call('ingress.set-https', { local: { certificate: cert } });
  return approved(client, { ...enabled, value: cert }, context);
}
