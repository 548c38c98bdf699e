import type { Question } from './contract.ts';
import type { ChatRequest } from './public/messages.ts';

export function requestOf({ prompt, system, model, maxTokens, temperature }: Question): ChatRequest {
  const messages = [
    ...(system === undefined ? [] : [{ role: 'system', content: system }]),
    { role: 'user', content: prompt },
  ];
  return {
    messages,
    ...(model !== undefined && { model }),
    ...(maxTokens !== undefined && { max_tokens: maxTokens }),
    ...(temperature !== undefined && { temperature }),
  };
}
