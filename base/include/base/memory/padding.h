/*
 * A compile-time check for structs whose bytes are compared or hashed.
 *
 * An initializer clears padding in this build, but assigning a struct or passing it by value need not
 * copy its padding. So two structs with equal fields are sure to have equal bytes only if they have none.
 */
#ifndef BASE_MEMORY_PADDING_H
#define BASE_MEMORY_PADDING_H

/* Takes the type and all its fields, at most 12. A field that is a struct needs its own check. */
#define STATIC_ASSERT_NO_PADDING(type, ...)                                                        \
    static_assert(sizeof(type) == PADDING_SUM(type, __VA_ARGS__, , , , , , , , , , , ),            \
                  #type " has padding, or a field that is not listed here")

#define PADDING_SIZE(type, ...) (0 __VA_OPT__(+sizeof(typeof(((type *)nullptr)->__VA_ARGS__))))
#define PADDING_SUM4(t, a, b, c, d)                                                                \
    (PADDING_SIZE(t, a) + PADDING_SIZE(t, b) + PADDING_SIZE(t, c) + PADDING_SIZE(t, d))
#define PADDING_SUM(t, a, b, c, d, e, f, g, h, i, j, k, l, ...)                                    \
    (PADDING_SUM4(t, a, b, c, d) + PADDING_SUM4(t, e, f, g, h) + PADDING_SUM4(t, i, j, k, l))

#endif
