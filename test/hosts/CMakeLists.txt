# What of ansible/ can be judged without hosts; run.py, which makes hosts, is run by hand.
sherd_add_test(test_playbooks COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_playbooks.py
  NEEDS sherd sherdd TIMEOUT 600
  LABELS integration)
