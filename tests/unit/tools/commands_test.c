/* The tables of commands are consistent with themselves. */
#include "tools/vxc/cli.h"
#include "tools/vxc/help.h"
#include "tools/vxc/shell/words.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void every_command_is_found_by_name_and_fully_defined(void **state)
{
    (void)state;
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        assert_ptr_equal(vxc_family_find(f->name), f);
        assert_non_null(f->commands[0].name);
        for (const struct vxc_cli_command *c = f->commands; c->name != NULL; c++) {
            assert_ptr_equal(vxc_command_find(f, c->name), c);
            assert_non_null(c->arguments);
            assert_non_null(c->help);
            assert_true(c->run != NULL || c->operation != 0);
            assert_true(c->args_max < 0 || c->args_min <= c->args_max);
        }
    }
}

/* Each argument of a simple command has its field, and a missing last one can only be a value. */
static void each_argument_of_a_simple_command_maps_to_a_request_field(void **state)
{
    (void)state;
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        for (const struct vxc_cli_command *c = f->commands; c->name != NULL; c++) {
            if (c->run != NULL) {
                continue;
            }
            assert_int_equal((int)strlen(c->fields), c->args_max);
            assert_int_equal(strspn(c->fields, "nkvxdDi"), strlen(c->fields));
            if (c->args_min < c->args_max) {
                assert_int_equal(c->fields[c->args_min], 'v');
                assert_true((c->options & VXC_OPTION_BIT(FILE)) != 0);
            }
        }
    }
}

static void option_names_and_letters_are_unique(void **state)
{
    (void)state;
    for (size_t i = 0; i < VXC_OPTIONS_COUNT; i++) {
        for (size_t k = i + 1; k < VXC_OPTIONS_COUNT; k++) {
            assert_string_not_equal(vxc_options[i].name, vxc_options[k].name);
            assert_true(vxc_options[i].letter == 0 ||
                        vxc_options[i].letter != vxc_options[k].letter);
        }
    }
}

static void command_families_are_sorted_by_group(void **state)
{
    (void)state;
    for (const struct vxc_command_family *f = vxc_families + 1; f->name != NULL; f++) {
        assert_in_range(f->group, f[-1].group, f[-1].group + 1);
    }
}

static void a_command_describes_only_options_that_it_accepts(void **state)
{
    (void)state;
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        for (const struct vxc_cli_command *c = f->commands; c->name != NULL; c++) {
            for (size_t id = 0; id < VXC_OPTIONS_COUNT; id++) {
                assert_true(!vxc_help_lists_option(c, id) || vxc_command_accepts(c, id));
            }
        }
    }
}

/* Parses the vxc command at the start of `text`, up to the next operator of the shell. */
static const struct vxc_cli_command *parse_example(const char *text)
{
    enum { LINE_SIZE = 128 };
    char line[LINE_SIZE] = "";
    char *arguments[LINE_SIZE];
    struct vxc_given_option given[LINE_SIZE];
    struct vxc_cli cli = {.argv = arguments, .given_options = given};
    struct vxc_words words = {0};
    char quote = 0;

    for (size_t i = 0; text[i] != '\0' && (quote != 0 || !strchr("|<>;&)\n", text[i])); i++) {
        assert_true(i + 1 < sizeof line);
        if (text[i] == quote) {
            quote = 0;
        } else if (quote == 0 && (text[i] == '\'' || text[i] == '"')) {
            quote = text[i];
        }
        line[i] = text[i];
        if (line[i] == '$') { /* vxc_words_split() rejects variables */
            line[i] = '_';
        }
    }
    if (vxc_words_split(line, &words) != VXC_WORDS_COMPLETE ||
        vxc_cli_parse(&cli, (int)words.count, words.list) != 0 || cli.command == NULL) {
        fail_msg("invalid example: %s", line);
    }
    vxc_words_free(&words);
    return cli.command;
}

static bool shows_command(const char *example, const struct vxc_cli_command *command)
{
    bool found = false;

    for (const char *at = strstr(example, "vxc "); at != NULL; at = strstr(at + 1, "vxc ")) {
        if (at == example || strchr(" (\n", at[-1]) != NULL) {
            found |= parse_example(at) == command;
        }
    }
    return found;
}

static void every_command_has_a_valid_example(void **state)
{
    (void)state;
    for (const struct vxc_command_family *f = vxc_families; f->name != NULL; f++) {
        for (const struct vxc_cli_command *c = f->commands; c->name != NULL; c++) {
            if (c->example == NULL || !shows_command(c->example, c)) {
                fail_msg("no example of vxc %s %s", f->name, c->name);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_command_is_found_by_name_and_fully_defined),
        cmocka_unit_test(each_argument_of_a_simple_command_maps_to_a_request_field),
        cmocka_unit_test(option_names_and_letters_are_unique),
        cmocka_unit_test(command_families_are_sorted_by_group),
        cmocka_unit_test(a_command_describes_only_options_that_it_accepts),
        cmocka_unit_test(every_command_has_a_valid_example),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
