/* The addresses that the AWS_* variables lead to. They are only compared, and never contacted. */
#include "archive/s3_environment.h"
#include "base/scoped.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

static int clear_variables(void **state)
{
    (void)state;
    return clearenv();
}

static void a_url_cannot_lead_away_from_aws(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    assert_string_equal(s3_environment_store_endpoint(a, "eu-west-1"),
                        "https://s3.eu-west-1.amazonaws.com");
    assert_string_equal(s3_environment_store_endpoint(a, "cn-north-1"),
                        "https://s3.cn-north-1.amazonaws.com.cn");
    static const char *const others[] = {"my-bucket.s3", "s3-eu-west-1", "s3", ""};
    for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
        assert_string_equal(s3_environment_store_endpoint(a, others[i]), "");
    }
    setenv("AWS_ENDPOINT_URL", "https://all.example", 1);
    assert_string_equal(s3_environment_store_endpoint(a, "eu-west-1"), "https://all.example");
    setenv("AWS_ENDPOINT_URL_S3", "https://s3.example\r", 1);
    assert_string_equal(s3_environment_store_endpoint(a, "eu-west-1"), "https://s3.example");
}

static void sts_is_that_of_the_region(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    assert_string_equal(s3_environment_sts_url(a), "https://sts.amazonaws.com");
    setenv("AWS_DEFAULT_REGION", "us-east-2", 1);
    assert_string_equal(s3_environment_sts_url(a), "https://sts.us-east-2.amazonaws.com");
    setenv("AWS_REGION", "eu-west-1", 1);
    assert_string_equal(s3_environment_sts_url(a), "https://sts.eu-west-1.amazonaws.com");
    setenv("AWS_ENDPOINT_URL_STS", "https://sts.example", 1);
    assert_string_equal(s3_environment_sts_url(a), "https://sts.example");
}

static const char *container_url(struct arena *a, const char *variable, const char *value)
{
    const char *url = "";
    setenv(variable, value, 1);
    return status_consume(s3_environment_container_url(a, &url)) ? "refused" : url;
}

static void plain_http_stays_on_the_machine(void **state)
{
    (void)state;
    SCOPED_ARENA(a);
    static const char full[] = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    static const char relative[] = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    static const char *const good[] = {"http://169.254.170.23/v1/credentials",
                                       "http://[fd00:ec2::23]:80/v1", "http://127.0.0.2:8/",
                                       "https://agent.example/a"};
    static const char *const bad[] = {"http://agent.example/a", "http://127.0.0.1.example/",
                                      "http://127.0.0.1:80@agent.example/", "file:///a", "agent"};
    for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++) {
        assert_string_equal(container_url(a, full, good[i]), good[i]);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
        assert_string_equal(container_url(a, full, bad[i]), "refused");
    }
    assert_string_equal(container_url(a, relative, "/v2/a"), "http://169.254.170.2/v2/a");
    assert_string_equal(container_url(a, relative, "@agent.example/"), "refused");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_url_cannot_lead_away_from_aws, clear_variables),
        cmocka_unit_test_setup(sts_is_that_of_the_region, clear_variables),
        cmocka_unit_test_setup(plain_http_stays_on_the_machine, clear_variables),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
