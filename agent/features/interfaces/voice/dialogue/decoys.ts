/**
 * Decoys: speech that is not a request. A grammar forces every sound into one of its sentences, so it includes these to
 * absorb other speech.
 */
import type { Language } from '../common/settings.ts';

interface Decoys {
  /** A template of the words before a verb of change that forbid the change, or ask about it. */
  readonly negations: string;
  /** Single words that turn a following order into a question or a report, separated by `|`. */
  readonly strays: string;
  /** Templates of everyday talk, especially talk that sounds like an order. */
  readonly talk: readonly string[];
  /** Common words, separated by spaces, for the decoding in free word order. */
  readonly words: string;
}

export const DECOYS: Readonly<Record<Language, Decoys>> = {
  en: {
    negations:
      "don't | do not | please don't | never | no need to | i did not say | i don't want to | (should | can | did) (i | we) | did you | why did you | how do i | when did you | (i | we | you) (can't | won't | shouldn't | must not | didn't)",
    strays: 'who | why | they | she | did | should',
    talk: [
      '(turn | switch) (on | off | up | down) the [kitchen | bedroom | office | garage] (light | lights | music | radio | television | heating | oven | volume)',
      'no (reboot | restart | shutdown | updates) [please]',
      '(shut | close | open | lock) the (door | window | fridge | gate)',
      '(shut up | sit down | calm down | slow down | come down | lie down | hurry up | wake up | get up | show off | hang on | hold on | never mind | nothing | not now)',
      '(hello | good morning | good night | goodbye | thank you | thanks | see you later | how are you | excuse me | i love you | oh no | all right then)',
      '(what time is it | what is the weather [like] [today] | what is for dinner | who is there | where are (my keys | you) | is anybody home | tell me a joke)',
      '(play | stop | start) (some music | the music | the movie | the dishwasher | the car)',
      '(set a timer | call (mom | dad | me later) | dinner is ready | feed the (cat | dog) | pass the (salt | remote) | make some (tea | coffee))',
      '(i | we | you | they) (am | are | was | were | will be) (going | coming | leaving | tired | hungry | late | back) [home | out | now | soon]',
      '(the power (is | was | went) (off | out) | the (robot | reboot | restart | update | shutdown) (is | was) (done | fine | slow))',
    ],
    words: `about after again air alone always am an animal another answer any around ask asleep aunt away baby bag ball bath because bed been before best better big bike bill birthday black blue boat
      book boots both box boy bread breakfast bring brother bus busy but buy cake came can't car cat chair child children city class clean clock clothes coat coffee cold come cook could couldn't cup
      dare day dear didn't dinner doctor doesn't dog done drink drive early eat egg enough evening ever eye face family far father feel feet film find finish fire fish floor food forget forgot
      friday friend front fun game garden gave get girl give glass go goes gone got grandma great green ground had hair hall hand happy hasn't haven't he head hear heard help her here him his
      hold holiday home hope horse house how hurt i'd i'll i'm i've idea isn't it it's keep kettle kids kind knew know last late laugh leave left let let's letter life little live look lost
      lot love lovely lunch made make man many maybe mean meeting milk mind monday money more morning mother move much must name near need needs neither new next nice night nobody nor nothing off
      old once only or other our out own paper park party people phone photo picture piece place plane play pretty put question quick quite rain rather read ready really red remember rest road room
      said sale same saturday saw say school sea see seen she shoes shop shouldn't sing sister sit sleep small snow so some song soon sorry speak stairs stand stay story street sun sunday sure table
      take talk tea tell than that that's their them then there there's these they thing think this those thought through time today together told tomorrow tonight too took town train tree tried try
      under until us very visit wait walk wall want wanted warm wash wasn't watch water way we we're weather week well went what's where while white who why wife will wish with without woman won't word
      work world would wouldn't write wrote year yellow yes you're young your`,
  },
  es: {
    negations: 'no | nunca | no quiero | no hay que',
    strays: 'quien',
    talk: [
      '(apaga | enciende) la (luz | tele | radio)',
      '(hola | buenos dias | buenas noches | gracias | hasta luego | que hora es | cierra la puerta)',
    ],
    words: '',
  },
};
