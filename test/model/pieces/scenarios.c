/* The verbs are model.h's. Programs lock keys in rising order: the model has no deadlock search. */
#include "model.h"

const struct scenario scenarios[] = {
    {"update", "ab", {"L ra wa db", "S ra wa"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"insert", "", {"L wa wb ra", "L wa"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"rollback", "a", {"L wa wa x", "L wa wa"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"reload", "", {"L wa da x", "L wa"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"orphan", "a", {"L wa wb", "S da"}, .events = {[DROP] = 1, [LOSS] = 1, [WATERMARK] = 1}},
    {"savepoint", "a", {"L wa s da wb u ra", "L wa"}, .events = {[WATERMARK] = 1}},
    {"dense", "a", {"L wa wa wa s wa u ra", "S wa"}, .events = {[WATERMARK] = 1}, .is_dense = true},
    {"lock", "a", {"L la s wa u wb", "L da"}, .events = {[ELECTION] = 1}, .is_split = true},
    {"refresh", "ab", {"L rb wa f wa", "S wa", "S wb"}, .events = {0}},
    {"readers", "a", {"L wa wb", "R rb ra", "R rab"}, .events = {[ELECTION] = 1}},
    {"latest", "a", {"L wa wb", "S wc", "R hbc"}, .is_split = true},
    {"follower", "a", {"L wa wb", "R ca cb"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"skew", "ab", {"L ra wb", "L rb wa"}, .events = {[ELECTION] = 1, [WATERMARK] = 1}},
    {"skew_apart", "a", {"L ra wb", "L rb wa wc"}, .is_split = true},
    {"statements", "a", {"S ra n wb", "L wa"}, .events = {[WATERMARK] = 2}},
    {"tombstones", "a", {"L da", "L wa x", "S wa"}, .events = {[WATERMARK] = 1}},
    {"marks", "", {"L da", "L wa da"}, .events = {[WATERMARK] = 2}},
    {"overtaken", "ab", {"S ra rb wc", "S db"}, .events = {[WATERMARK] = 1}},
    {"prepared", "a", {"L wa wb s da u", "R ra rb"}, .events = {[ELECTION] = 1}, .is_split = true},
    {"two_shards", "a", {"L wa wb", "L da wb"}, .events = {[ELECTION] = 1}, .is_split = true},
    {"split", "b", {"L wa wb", "S wb"}, .events = {[SPLIT] = 1, [WATERMARK] = 1}},
    {"merge", "b", {"L wa wb s db u", "S wb"}, .events = {[SPLIT] = 1, [MERGE] = 1}},
    {0},
};
