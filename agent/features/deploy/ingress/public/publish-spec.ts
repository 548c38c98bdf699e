/** How clients reach a service: its name, ports and floating address. */
import * as z from 'zod';

const port = z.int().min(1).max(65_535);

export const publishedName = z.string().regex(/^[a-z0-9](?:[a-z0-9-]{0,48}[a-z0-9])?$/, {
  error: 'expected at most 50 lowercase letters, digits and inner dashes, without .local',
});

export const domainName = z
  .string()
  .max(253)
  .regex(/^(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+(?!local$)[a-z][a-z0-9-]{0,62}$/, {
    error: 'expected a lowercase DNS name outside .local',
  });

export const publishSpec = z.strictObject({
  name: publishedName.optional().describe("answers at NAME.local; default: the service's name"),
  http: z
    .union([port, z.literal(false)])
    .optional()
    .describe("the replicas' port behind http://NAME.local; default: the first that serves a page"),
  ports: z
    .array(
      z.strictObject({
        port,
        target: port.optional().describe("the replicas' port; default: the same"),
        protocol: z.enum(['tcp', 'udp']).optional(),
      }),
    )
    .max(32)
    .readonly()
    .optional()
    .describe('forwarded from every node'),
  domains: z.array(domainName).max(8).readonly().optional().describe('further host names'),
  address: z.ipv4({ error: 'expected an IPv4 address' }).optional().describe('a floating address'),
  allow: z
    .array(
      z.union([z.cidrv4(), z.cidrv6(), z.ipv4(), z.ipv6()], { error: 'expected a network such as 203.0.113.0/24' }),
    )
    .max(16)
    .readonly()
    .optional()
    .describe('clients besides those on local networks'),
  redirect: z.boolean().optional().describe('false keeps plain HTTP beside HTTPS; true redirects every client'),
  forwarded_for: z.boolean().optional().describe('false leaves out X-Forwarded-For'),
});
export type PublishSpec = Readonly<z.infer<typeof publishSpec>>;
