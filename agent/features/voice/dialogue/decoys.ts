/** Speech that is no request. A grammar forces every sound into one of its sentences, so these give other speech somewhere to go. */
import type { Language } from '../common/settings.ts';

interface Decoys {
  /** What comes before a verb of change to forbid it, or to ask about it. */
  readonly negations: string;
  /** Templates of everyday talk, above all such as sounds like an order. */
  readonly talk: readonly string[];
}

export const DECOYS: Readonly<Record<Language, Decoys>> = {
  en: {
    negations:
      "don't | do not | please don't | never | no need to | i did not say | i don't want to | (should | can | did) (i | we) | did you | why did you | how do i | when did you",
    talk: [
      '(turn | switch) (on | off | up | down) the (light | lights | music | radio | television | heating | oven | volume)',
      '(shut | close | open | lock) the (door | window | fridge | gate)',
      '(shut up | sit down | calm down | slow down | come down | lie down | hurry up | wake up | get up | show off | hang on | hold on | never mind | nothing | not now)',
      '(hello | good morning | good night | goodbye | thank you | thanks | see you later | how are you | excuse me | i love you | oh no | all right then)',
      '(what time is it | what is the weather [like] [today] | what is for dinner | who is there | where are (my keys | you) | is anybody home | tell me a joke)',
      '(play | stop | start) (some music | the music | the movie | the dishwasher | the car)',
      '(set a timer | call (mom | dad | me later) | dinner is ready | feed the (cat | dog) | pass the (salt | remote) | make some (tea | coffee))',
      '(i | we | you | they) (am | are | was | were | will be) (going | coming | leaving | tired | hungry | late | back) [home | out | now | soon]',
      '(the power (is | was | went) (off | out) | the (robot | reboot | restart | update | shutdown) (is | was) (done | fine | slow))',
    ],
  },
  es: {
    negations: 'no | nunca | no quiero | no hay que',
    talk: ['(apaga | enciende) la (luz | tele | radio)', '(hola | buenos dias | buenas noches | gracias | hasta luego | que hora es | cierra la puerta)'],
  },
};
