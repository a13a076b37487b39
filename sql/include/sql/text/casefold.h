/* casefold(). */
#ifndef SQL_TEXT_CASEFOLD_H
#define SQL_TEXT_CASEFOLD_H

enum {
    FUNC_ID_CASEFOLD = 6412,
};

#endif
