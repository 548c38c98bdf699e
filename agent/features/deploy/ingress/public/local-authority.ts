/** Creates the mesh's local certificate authority. */
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { AUTHORITY_SECRET as name, LOCAL_SCOPE } from './https.ts';

/**
 * Creates the local authority unless it exists, and returns its certificate as PEM. `replace` creates a new authority,
 * which every client must then install.
 */
export async function ensureLocalAuthority(
  api: ApiCaller,
  callApproved: ApiCaller['call'],
  replace = false,
): Promise<string> {
  const { local, keyNodes } = await api.call('ingress.https', {});
  if (local !== null && !replace) return local.certificate;
  const readers = await api.call('secrets.readers', { name, nodes: keyNodes });
  const { constrainedAuthority } = await import('#agent/platform/http/certificate.ts');
  const { cert, key } = constrainedAuthority(LOCAL_SCOPE);
  await callApproved('secrets.set', { name, envelope: seal(name, cert + key, readers) });
  await callApproved('ingress.set-https', { local: { certificate: cert } });
  return cert;
}
