/*
 * A fingerprint of the system's libstemmer, which has no version number.
 *
 * It is a hash of the stems that every language makes of a fixed sample: its stop words, and the
 * words below. The sample must not change, because indexes store the fingerprint. A change of an
 * algorithm that affects none of these words goes unnoticed.
 */
#include "sql/search_recipe.h"

#include "sql/expr.h"

#include <inttypes.h>
#include <libstemmer.h>
#include <stdio.h>
#include <xxhash.h>

/* Words with typical endings, and words that are exceptions to an algorithm's rules. */
static const char sample[] =
    "running generously nationalization agreed skis skies dying vying added ebbed erred offed "
    "university universal pasted emergency organic organization lateral geologist evening "
    "international proceeding communism arsenal dog's "
    "häuser haeuser aufeinanderfolgenden lehrerinnen systeme ergebnisse wechseln straße gebietet "
    "lichamelijkheden opgeheven mogelijkheden geïnteresseerde bomen "
    "l'avion continuellement bijoux françaises mauvaise finissions "
    "abbandonerebbero divano propagazione chicas organizacion canciones rápidamente "
    "quilométricas organizações științifică ştiinţifică abțineri naționalității "
    "klokkerne undertrykkelse kjærlighetens havneområdene klokaste frihetens huset "
    "edeltäjiensä olleissa babaházakról kitaplarımızdan doktorsunuz ankara'dan "
    "mempermainkan pekerjaan nerealizuotiems bhfuinneog etxeetakoak qüestionaments "
    "važnijima најважнијима важнейшими берёзами ёлками ανθρώπους αυτοκίνητα "
    "والمكتبات يستخدمون աշխատանքները लड़कियों किताबहरूमा மரங்களில் געשריבענע";

static uint64_t add_stem(uint64_t hash, struct sb_stemmer *stemmer, const char *word, size_t len)
{
    const sb_symbol *stem = sb_stemmer_stem(stemmer, (const sb_symbol *)word, (int)len);
    return stem != NULL ? XXH3_64bits_withSeed(stem, (size_t)sb_stemmer_length(stemmer), hash) : 0;
}

static uint64_t add_language(uint64_t hash, const struct ts_language *l)
{
    struct sb_stemmer *stemmer = sb_stemmer_new(l->name, NULL);
    if (stemmer == NULL) {
        return hash;
    }
    for (const char *word = sample; *word != '\0';) {
        size_t len = strcspn(word, " ");
        hash = add_stem(hash, stemmer, word, len);
        word += len + (word[len] == ' ');
    }
    for (size_t i = 0; i < l->stop_count; i++) {
        hash = add_stem(hash, stemmer, l->stop_words[i], strlen(l->stop_words[i]));
    }
    sb_stemmer_delete(stemmer);
    return hash;
}

const char *stemmer_fingerprint(void)
{
    static _Thread_local char text[17];
    if (text[0] == '\0') {
        uint64_t hash = 0;
        for (const struct ts_language *l = ts_language_next(NULL); l != NULL;
             l = ts_language_next(l)) {
            hash = add_language(hash, l);
        }
        snprintf(text, sizeof(text), "%016" PRIx64, hash);
    }
    return text;
}

bool func_uses_stemmer(const struct func_def *f)
{
    return !f->is_cast && f->op == NULL && f->nargs > 1 &&
           (f->args[0] == TYPE_REGCONFIG || f->args[0] == TYPE_REGDICTIONARY ||
            func_takes_recipe(f));
}
