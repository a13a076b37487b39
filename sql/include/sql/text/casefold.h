/* casefold(), and the function that replaces it under an ICU collation. */
#ifndef SQL_TEXT_CASEFOLD_H
#define SQL_TEXT_CASEFOLD_H

enum {
    FUNC_ID_CASEFOLD = 6412,
    FUNC_ID_COLLATED_FOLD = 12228, /* (text, locale): Unicode's full case folding */
};

#endif
