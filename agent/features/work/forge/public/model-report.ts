import * as z from 'zod';

export const count = z.int().min(1);

export const modelReport = z.object({
  id: z.string().max(300),
  contextTokens: count,
  parameters: z.number().nullable(),
  tokensPerSecond: z.number().positive().nullable().describe('measured; null until the model has answered'),
  isRemote: z.boolean().optional().describe('it runs outside the local network, and gets no private prompts'),
  canChat: z.boolean().optional().describe('absent if the server does not say'),
  canEmbed: z.boolean().optional(),
  isDefault: z.boolean().optional().describe('it answers when no model is named'),
});
export type ModelReport = z.infer<typeof modelReport>;
