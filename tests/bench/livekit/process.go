// The CPU time and memory of a process, from /proc.

package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
)

// USER_HZ, the unit of the times in /proc/PID/stat.
const ticksPerSecond = 100

// process is a process ID.
type process int

// cpuSeconds is the user and system time of all threads.
func (p process) cpuSeconds() float64 {
	// The fields are counted from the end of the name, which can contain spaces.
	fields := p.fieldsAfter("stat", ")")
	return (parseNumber(fields[11]) + parseNumber(fields[12])) / ticksPerSecond
}

// anonymousKiB is the resident memory without mapped files, such as the binary.
func (p process) anonymousKiB() float64 {
	return parseNumber(p.fieldsAfter("status", "RssAnon:")[0])
}

func (p process) fieldsAfter(file, marker string) []string {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p, file))
	start := strings.LastIndex(string(content), marker)
	if err != nil || start < 0 {
		log.Fatalf("process %d is not running", p)
	}
	return strings.Fields(string(content[start+len(marker):]))
}

func parseNumber(text string) float64 {
	number, err := strconv.ParseFloat(text, 64)
	if err != nil {
		log.Fatal(err)
	}
	return number
}
